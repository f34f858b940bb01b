name: notes
runtime: docker
nodes: 1
samples: false
loadBalancer: true
catalog: [postgres]
apps: [marathon.json]
build:
  - { app: /web, context: web }
patches:
  - app: /web
    set:
      env.DATABASE_URL: postgres://postgres:devcluster@postgres.catalog.marathon.mesos:5432/app
prepare:
  - { app: /web, run: node migrate.js }
