// The example of each section in docs/reference/devcluster-yml.md, and the page that explains the section's keys.
// test/unit/scripts/references.test.ts checks that each example is a valid devcluster.yml.

export const topLevelExample = {
  purpose: 'This file names the cluster, and deploys one app with a database',
  page: 'cluster/configuration.md',
  yaml: `name: shop
nodes: 1
samples: false
catalog: [postgres]
apps: [marathon.json]
variables:
  INSTANCES: 1
  API_TOKEN: { env: API_TOKEN }`,
};

export const sectionExamples = {
  nodes: {
    purpose: 'List the nodes to give them different resources, or attributes for your constraints',
    page: 'cluster/configuration.md',
    yaml: `nodes:
  - attributes: { rack: a }
  - attributes: { rack: a }
  - { cpus: 8, mem: 8192, attributes: { rack: b } }`,
  },
  components: {
    purpose: 'Pass flags to a server, or leave a component out',
    page: 'cluster/configuration.md',
    yaml: `components:
  marathon:
    flags: { task_launch_timeout: 600000 }
  console: false`,
  },
  images: {
    purpose: "Choose the images of the upstream programs, and pull them from your company's mirror",
    page: 'servers/upstream.md',
    yaml: `engine: mesos
images:
  set: apache
  registry: mirror.example.com`,
  },
  network: {
    purpose: 'Give your apps the names and ports that they expect, and keep them away from production',
    page: 'apps/networking.md',
    yaml: `network:
  fixedPorts: [31310]
  aliases:
    db.service.consul: /shop/db
  allowed: [api.example.org:443, '*.staging.example.com']`,
  },
  ports: {
    purpose:
      'Move a server to another port, for example because an app needs the standard port. Test clusters get the same ports, so they may fail with `PORT_IN_USE` beside your own cluster',
    page: 'cluster/configuration.md',
    yaml: `ports:
  marathon: 18080
  console: 18090`,
  },
  apps: {
    purpose: 'List the files, folders and commands whose definitions `up` deploys',
    page: 'apps/deploying.md',
    yaml: `apps:
  - marathon.json
  - deploy/workers/
  - command: jsonnet deploy/shop.jsonnet`,
  },
  build: {
    purpose: 'Run an app from your source code, in place of the image that its definition names',
    page: 'apps/building.md',
    yaml: `apps: [marathon.json]
build:
  - app: /shop/web
    context: web
    before: mvn -q clean package
    inputs: [pom.xml, web]
    outputs: [web/target/*.jar]`,
  },
  prepare: {
    purpose: "Run a migration before an app's new version starts",
    page: 'apps/jobs.md',
    yaml: `apps: [marathon.json]
prepare:
  - app: /shop/web
    run: python manage.py migrate`,
  },
  patches: {
    purpose: 'Adapt definitions to your cluster without editing their files',
    page: 'apps/definitions.md',
    yaml: `patches:
  - app: /shop/*
    set:
      instances: 1
      env.LOG_LEVEL: debug
    remove:
      - constraints[hostname:UNIQUE]`,
  },
  catalog: {
    purpose: 'Add the databases and other services that your apps need',
    page: 'data/catalog.md',
    yaml: `catalog:
  - redis
  - entry: postgres
    options: { database: shop }`,
  },
  secrets: {
    purpose: 'Say where the value of each `{{secret.NAME}}` comes from',
    page: 'apps/secrets.md',
    yaml: `secrets:
  DB_PASSWORD: { env: DB_PASSWORD }
  TLS_KEY: { file: certs/dev.key }`,
  },
  timeouts: {
    purpose: 'Give a slow machine or a slow app more time',
    page: 'testing/scripting.md',
    yaml: `timeouts:
  up: 300
  deployment: 600`,
  },
  budgets: {
    purpose: "Limit the disk space for the tasks' output and for the data of removed apps",
    page: 'cluster/configuration.md',
    yaml: `budgets:
  output: 20
  trash: 1000
  trashDays: 2`,
  },
};
