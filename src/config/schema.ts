import * as z from 'zod/mini';
import { aliasKeySyntax } from '#protocols/devcluster/aliases';
import { parseAllowedHost } from '#protocols/devcluster/allowed-hosts';
import { components, type PortName, portNames, portTable } from '#protocols/devcluster/components';
import { parseFieldPath } from '#protocols/marathon/field-path';
import { validateAttributeValue } from '#protocols/mesos/attributes';
import { nodeNamePattern } from './names.ts';
import {
  maxNodes,
  nodeDefaults,
  type SettingKind,
  type SettingPath,
  sections,
  settingRows,
  withSetting,
} from './settings.ts';

/** Adds the description that editors show for a key. */
function withDescription<T extends z.ZodMiniType>(schema: T, description: string, byDefault?: unknown): T {
  z.globalRegistry.add(schema, { description, ...(byDefault === undefined ? {} : { default: byDefault }) });
  return schema;
}

function optionalKey<T extends z.ZodMiniType>(schema: T, description: string, byDefault?: unknown) {
  return z.optional(withDescription(schema, description, byDefault));
}

const positive = () => z.number().check(z.gt(0, 'must be greater than 0'));
const count = () => z.int().check(z.gte(1, 'must be at least 1'));
const key = () =>
  z.string().check(z.regex(/^[A-Za-z0-9_./-]+$/, 'must be letters, digits, dots, hyphens, underscores and slashes'));
const port = () => z.int().check(z.gte(1, 'must be a port, 1 to 65535'), z.lte(65535, 'must be a port, 1 to 65535'));
const ip = () => z.ipv4('must be an IPv4 address');
const aliasKey = () =>
  z
    .string()
    .check(
      z.regex(
        aliasKeySyntax,
        'must be a DNS name, or https://NAME with an optional port and no path; `*` stands for one whole label',
      ),
    );
const scalar = () => z.union([z.string(), z.number(), z.boolean()]);
const attributeText = () =>
  z.string().check(
    z.regex(/^[^;\n]*$/, 'must not hold a semicolon or a line break'),
    z.refine((text) => validateAttributeValue(text) === undefined, {
      error: ({ input }) =>
        `must be text, a number or ranges; this ${validateAttributeValue(String(input)) ?? 'is none'}`,
    }),
  );

const node = z.strictObject({
  name: optionalKey(
    z
      .string()
      .check(z.regex(nodeNamePattern, 'must be a host name of one label: lowercase letters, digits and hyphens')),
    'Name of the node. Default: node-1, node-2, …',
  ),
  control: optionalKey(
    z.boolean(),
    'Whether the node also runs ZooKeeper, a Mesos master, Marathon and a console. If any node sets it, only those with `true` do. Default: the first node of 1 or 2, the first three of 3 or 4, and the first five of more',
  ),
  cpus: optionalKey(positive(), 'CPUs that its agent offers', nodeDefaults.cpus),
  mem: optionalKey(positive(), 'Memory that its agent offers, in MB', nodeDefaults.mem),
  disk: optionalKey(positive(), 'Disk that its agent offers, in MB', nodeDefaults.disk),
  gpus: optionalKey(z.int().check(z.gte(0, 'must not be negative')), 'GPUs that its agent offers', 0),
  attributes: optionalKey(
    z.record(key(), z.union([attributeText(), z.number()])),
    "Attributes of its agent; 'node' is set to the node's name",
  ),
  ports: optionalKey(
    count().check(z.lte(1000, 'must be at most 1000')),
    'How many task ports its agent offers. Where Docker has to publish each port, the default is 10',
    nodeDefaults.ports,
  ),
});

const componentSettings = () =>
  z.strictObject({
    engine: optionalKey(
      z.enum(['mesos', 'embedded']),
      'Server implementation: embedded, or mesos for the upstream program',
    ),
    image: optionalKey(z.string().check(z.minLength(1)), 'Image of the upstream program'),
    version: optionalKey(z.string().check(z.minLength(1)), 'Tag of the image'),
    env: optionalKey(z.record(z.string(), scalar()), 'Environment variables for the program'),
    flags: optionalKey(
      z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()])),
      'Command-line flags for the program. They override those that devcluster sets, and null removes one of those',
    ),
  });

const component = () =>
  z.union([componentSettings(), z.literal(false)], { error: 'must be settings, or false to leave it out' });

const appPattern = () => z.string().check(z.minLength(1, 'must be an id, such as /shop/web or /shop/*'));
const appPatterns = () => z.union([appPattern(), z.array(appPattern())]);
const fieldPath = () =>
  z
    .string()
    .check(z.refine((text) => parseFieldPath(text), 'must be a path, such as env.COLOR or fetch[uri=file:///a.tgz]'));

const patch = z.strictObject({
  app: withDescription(
    appPatterns(),
    'The id of the apps to patch, or a list of ids. In an id, * stands for any characters',
  ),
  set: optionalKey(z.record(fieldPath(), z.unknown()), 'New values by path, such as env.LOG_LEVEL: debug'),
  remove: optionalKey(
    z.array(fieldPath()),
    'Paths of the fields and items to remove, such as constraints[hostname:UNIQUE]',
  ),
});

const filledText = () => z.string().check(z.minLength(1, 'must not be empty'));

const appsCommand = z.strictObject({
  command: withDescription(filledText(), 'A shell command that prints definitions; it runs beside devcluster.yml'),
});

const entryName = () => z.string().check(z.minLength(1, 'must name an entry of the catalog'));

const catalogItem = z.strictObject({
  entry: withDescription(entryName(), 'The name, folder or git URL of the entry'),
  options: optionalKey(z.record(key(), scalar()), 'The options that `catalog show` lists'),
});

const secretFile = {
  file: withDescription(z.string(), "The file that holds the secret's value, relative to devcluster.yml"),
};
const secretVariable = {
  env: withDescription(z.string(), "The environment variable that holds the secret's value"),
  fallbackEnv: optionalKey(z.string(), "The variable that is read if the one in env isn't set"),
};
const secretSource = z.union([z.strictObject(secretFile), z.strictObject(secretVariable)]);

const secretDefault = 'The value if neither a source nor `secret set` gives one. It never reaches a target';
const configuredSecret = z.union([
  z.strictObject({ ...secretFile, default: optionalKey(z.string(), secretDefault) }),
  z.strictObject({ ...secretVariable, default: optionalKey(z.string(), secretDefault) }),
  z.strictObject({ default: withDescription(z.string(), secretDefault) }),
]);

const pathPatterns = () => z.array(filledText()).check(z.minLength(1, 'must not be empty'));

const live = z.strictObject({
  folders: withDescription(
    z
      .record(filledText(), filledText())
      .check(z.refine((folders) => Object.keys(folders).length > 0, 'must name a folder')),
    'For each folder of the context, its absolute path in the container',
  ),
  cmd: optionalKey(
    filledText(),
    "A shell command, such as a reloader, that replaces the app's cmd, args and entrypoint",
  ),
  restart: optionalKey(
    z.boolean(),
    "Whether a save replaces the app's tasks. Default: true without cmd, and false with it",
  ),
});

const build = z.strictObject({
  app: withDescription(
    appPatterns(),
    'The id of the apps that run this image, or a list of ids. In an id, * stands for any characters',
  ),
  container: optionalKey(filledText(), 'The name of the container, for a pod with several images'),
  context: optionalKey(filledText(), 'The folder that the Dockerfile can copy from, relative to devcluster.yml', '.'),
  dockerfile: optionalKey(filledText(), 'The path of the Dockerfile, relative to context', 'Dockerfile'),
  args: optionalKey(
    z.record(
      key(),
      z.union([
        z.string(),
        z.number(),
        z.boolean(),
        z.strictObject({ env: withDescription(filledText(), 'The environment variable that holds the value') }),
      ]),
    ),
    "The values for the Dockerfile's ARG instructions",
  ),
  target: optionalKey(filledText(), 'The stage of the Dockerfile to build. Default: the last one'),
  platform: optionalKey(filledText(), 'The platform to build for, such as linux/amd64'),
  secrets: optionalKey(z.record(key(), secretSource), 'The secrets for RUN --mount=type=secret, by their ids'),
  ssh: optionalKey(z.array(filledText()), 'The agents or keys for RUN --mount=type=ssh: default, or ID=PATH'),
  before: optionalKey(filledText(), 'A shell command that runs first, beside devcluster.yml, such as mvn package'),
  inputs: optionalKey(
    pathPatterns(),
    'The files, folders and patterns that before reads. With them, it is skipped while they stay the same',
  ),
  outputs: optionalKey(
    pathPatterns(),
    'The files, folders and patterns that before creates. It runs if one is missing',
  ),
  live: optionalKey(live, 'The folders that deploy --watch mounts, so that a save there needs no build'),
});

const preparation = z.strictObject({
  app: withDescription(z.string().check(z.regex(/^[^*\s]+$/, 'must be the id of one app')), 'The id of the app'),
  run: withDescription(
    z.union([filledText(), z.array(z.string()).check(z.minLength(1, 'must name a program'))]),
    'A shell command or, for an image without a shell, a list of the program and its arguments',
  ),
  allow: withDescription(
    z.optional(
      z.array(
        z
          .string()
          .check(z.regex(/^(?![^:]*:\d+$)(?!.*:\/\/)[^*@]+$/, 'must be one host, without a scheme, a port or *')),
      ),
    ),
    "Hosts outside this cluster that this command may reach. The name of a secret's variable or file stands for the hosts in it",
  ),
  onSave: optionalKey(
    z.boolean(),
    'Whether a save under deploy --watch runs it too, as a compiler should. By default, it only runs at the start, and on the key p',
  ),
});

const maxAllowedHosts = 1000;

const allowedHost = z.string().check(
  z.refine(
    (entry) => parseAllowedHost(entry),
    'must be a name, a pattern, an IPv4 address or a subnet, with an optional port, like api.example.org:443, *.example.org or 10.4.0.0/16',
  ),
  z.refine((entry) => entry !== 'all', 'would be a host named all; to end the isolation, write `allowed: all`'),
);

const allowedHosts = z.union(
  [
    z.array(allowedHost).check(z.maxLength(maxAllowedHosts, `must have at most ${maxAllowedHosts} entries`)),
    z.literal('all'),
  ],
  { error: 'must be a list of hosts, [] for none, or all' },
);

const variableName = () =>
  z.string().check(z.regex(/^[A-Za-z_][\w.-]{0,99}$/, "must be the placeholder's name alone, such as TAG or app.name"));

const portDescriptions: Record<PortName, string> = {
  zookeeper: "ZooKeeper's port for clients",
  'zookeeper-peer': "The port on which ZooKeeper's servers replicate their data",
  'zookeeper-election': "The port on which ZooKeeper's servers elect their leader",
  'mesos-master': "The Mesos masters' HTTP port",
  'mesos-agent': "The Mesos agents' HTTP port",
  marathon: "Marathon's HTTP port",
  dns: 'The port on which Mesos-DNS answers DNS queries',
  'mesos-dns-http': "The port of Mesos-DNS' HTTP API",
  console: "The console's port",
  'console-apps': 'The port on which the console serves apps under names that end in .localhost',
  'load-balancer': "The port of the load balancer's own API",
  'load-balancer-apps': 'The port on which the load balancer serves virtual hosts under names that end in .localhost',
};

function fixedPort(name: PortName) {
  const { number, localhost } = portTable[name];
  const byDefault = localhost ? 'a free port from 20000 up' : `${number}, if it is free`;
  return withDescription(port(), `${portDescriptions[name]}. Default: ${byDefault}`);
}

const structures: Partial<Record<SettingPath, z.ZodMiniType>> = {
  components: z.strictObject(Object.fromEntries(components.map((name) => [name, z.optional(component())]))),
  ports: z.strictObject(Object.fromEntries(portNames.map((name) => [name, z.optional(fixedPort(name))]))),
  'network.fixedPorts': z.array(port()),
  'network.aliases': z.record(aliasKey(), z.string().check(z.minLength(1, 'must name an app or a catalog entry'))),
  'network.allowed': allowedHosts,
  apps: z.array(z.union([z.string(), appsCommand])),
  build: z.array(build),
  prepare: z.array(preparation),
  variables: z.record(variableName(), z.unknown()),
  patches: z.array(patch),
  catalog: z.array(z.union([entryName(), catalogItem])),
  secrets: z.record(key(), configuredSecret),
};

function schemaOf(path: SettingPath, setting: SettingKind): z.ZodMiniType {
  switch (setting.kind) {
    case 'choice':
      return z.enum(setting.choices);
    case 'choices':
      return z.array(z.enum(setting.choices)).check(z.minLength(1, 'must name at least one component'));
    case 'text':
      return z.string().check(setting.pattern ? z.regex(setting.pattern, `must be ${setting.rule}`) : z.minLength(1));
    case 'texts':
      return z.array(schemaOf(path, { ...setting, kind: 'text' }));
    case 'boolean':
      return z.boolean();
    case 'seconds':
      return z.number().check(z.gt(0, 'must be a number of seconds greater than 0'));
    case 'megabytes':
      return z.number().check(z.gte(1, 'must be a number of MB, at least 1'), z.lte(1e9, 'is too large'));
    case 'count':
      return count();
    case 'address':
      return ip();
    case 'addresses':
      return z.array(ip());
    case 'subnet':
      return z.cidrv4('must be an IPv4 subnet like 10.77.0.0/24');
    case 'nodes': {
      const most = `must be at most ${maxNodes}`;
      const list = z.array(node).check(z.minLength(1, 'must name at least one node'), z.maxLength(maxNodes, most));
      return z.union([count().check(z.lte(maxNodes, most)), list]);
    }
    case 'structure':
      return structures[path]!;
  }
}

const leaves = settingRows.reduce<Record<string, object>>(
  (shape, [path, setting]) =>
    withSetting(shape, path, optionalKey(schemaOf(path, setting), setting.description, setting.default)),
  {},
);
for (const [name, description] of Object.entries(sections))
  leaves[name] = optionalKey(z.strictObject(leaves[name] as z.core.$ZodShape), description);

export const configSchema = z.strictObject({
  $schema: optionalKey(z.string(), "The address of this file's JSON schema, for editors"),
  version: optionalKey(z.literal(1), 'Version of this format'),
  ...leaves,
});

/** The schema as JSON Schema, for editors. */
export function jsonSchema(): object {
  const schema = z.toJSONSchema(configSchema, { target: 'draft-7', io: 'input' });
  return { title: 'devcluster.yml', ...schema };
}
