import * as z from 'zod/mini';
import { components, type PortName, portNames } from '../protocols/components.ts';
import { attributeFault } from '../protocols/mesos/attributes.ts';
import { defaults, maxNodes } from './defaults.ts';
import { clusterNamePattern, clusterNameRule, nodeNamePattern, registryPattern, registryRule } from './names.ts';
import { imageSetNames, type RawConfig } from './types.ts';

/** Adds the description that editors show for a key. */
function doc<T extends z.ZodMiniType>(schema: T, description: string, byDefault?: unknown): T {
  z.globalRegistry.add(schema, { description, ...(byDefault === undefined ? {} : { default: byDefault }) });
  return schema;
}

const positive = () => z.number().check(z.gt(0, 'must be greater than 0'));
const seconds = () => z.number().check(z.gt(0, 'must be a number of seconds greater than 0'));
const megabytes = () => z.number().check(z.gte(1, 'must be a number of MB, at least 1'), z.lte(1e9, 'is too large'));
const port = () => z.int().check(z.gte(1, 'must be a port, 1 to 65535'), z.lte(65535, 'must be a port, 1 to 65535'));
const ip = () => z.ipv4('must be an IPv4 address');
const scalar = () => z.union([z.string(), z.number(), z.boolean()]);
const attributeText = () =>
  z.string().check(
    z.regex(/^[^;\n]*$/, 'must not hold a semicolon or a line break'),
    z.refine((text) => attributeFault(text) === undefined, {
      error: ({ input }) => `must be text, a number or ranges; this ${attributeFault(String(input)) ?? 'is none'}`,
    }),
  );

const node = z.strictObject({
  name: z.optional(
    doc(
      z.string().check(z.regex(nodeNamePattern, 'must be a host name of one label: small letters, digits and hyphens')),
      'Name of the node. Default: node-1, node-2, …',
    ),
  ),
  control: z.optional(
    doc(
      z.boolean(),
      'Whether it carries ZooKeeper, a Mesos master, Marathon and a console. If any node sets it, only those with `true` do.',
    ),
  ),
  cpus: z.optional(doc(positive(), 'CPUs that its agent offers', defaults.node.cpus)),
  mem: z.optional(doc(positive(), 'Memory that its agent offers, in MB', defaults.node.mem)),
  disk: z.optional(doc(positive(), 'Disk that its agent offers, in MB', defaults.node.disk)),
  gpus: z.optional(doc(z.int().check(z.gte(0, 'must not be negative')), 'GPUs that its agent offers', 0)),
  attributes: z.optional(
    doc(
      z.record(
        z
          .string()
          .check(z.regex(/^[A-Za-z0-9_./-]+$/, 'must be letters, digits, dots, hyphens, underscores and slashes')),
        z.union([attributeText(), z.number()]),
      ),
      "Attributes of its agent; 'node' is set to the node's name",
    ),
  ),
  ports: z.optional(
    doc(
      z.int().check(z.gte(1, 'must be at least 1'), z.lte(1000, 'must be at most 1000')),
      'How many task ports its agent offers. Where Docker has to publish each of them, 10 unless set',
      defaults.node.ports,
    ),
  ),
});

const settings = () =>
  z.strictObject({
    engine: z.optional(doc(z.enum(['mesos', 'embedded']), "Whose program: the real one or devcluster's own server")),
    image: z.optional(doc(z.string().check(z.minLength(1)), 'Image of the real program')),
    version: z.optional(doc(z.string().check(z.minLength(1)), 'Tag of the image')),
    env: z.optional(doc(z.record(z.string(), scalar()), 'Environment variables for the program')),
    flags: z.optional(
      doc(
        z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()])),
        "The program's own flags, over those that devcluster sets; null leaves one of these out",
      ),
    ),
  });

const component = () =>
  z.union([settings(), z.literal(false)], { error: 'must be settings, or false to leave it out' });

export const configSchema = z.strictObject({
  $schema: z.optional(doc(z.string(), 'For editors')),
  version: z.optional(doc(z.literal(1), 'Version of this format')),
  name: z.optional(
    doc(
      z.string().check(z.regex(clusterNamePattern, `must be ${clusterNameRule}`)),
      'Name of the cluster. Default: DEVCLUSTER_NAME, else dev-<user>',
    ),
  ),
  runtime: z.optional(doc(z.enum(['auto', 'docker', 'process']), 'Where services run', defaults.runtime)),
  engine: z.optional(doc(z.enum(['auto', 'mesos', 'embedded']), 'Whose programs run', defaults.engine)),
  timing: z.optional(
    doc(
      z.enum(['development', 'production']),
      "Time limits and intervals that suit development, or the programs' own defaults",
      defaults.timing,
    ),
  ),
  nodes: z.optional(
    doc(
      z.union([
        z.int().check(z.gte(1, 'must be at least 1'), z.lte(maxNodes, `must be at most ${maxNodes}`)),
        z
          .array(node)
          .check(z.minLength(1, 'must name at least one node'), z.maxLength(maxNodes, `must be at most ${maxNodes}`)),
      ]),
      'How many nodes, or a list of them',
      defaults.nodes,
    ),
  ),
  components: z.optional(
    doc(
      z.strictObject(
        Object.fromEntries(components.map((name) => [name, z.optional(component())])) as Record<
          (typeof components)[number],
          z.ZodMiniOptional<ReturnType<typeof component>>
        >,
      ),
      'What differs for a component on all nodes',
    ),
  ),
  only: z.optional(
    doc(
      z.array(z.enum(components)).check(z.minLength(1, 'must name at least one component')),
      'The components that the cluster has. Default: all that are not set to false under `components`',
    ),
  ),
  images: z.optional(
    doc(
      z.strictObject({
        set: z.optional(
          doc(
            z.enum(['auto', ...imageSetNames]),
            'Which set of images the real programs come from. Default: the one that suits the Docker engine',
            defaults.images.set,
          ),
        ),
        registry: z.optional(
          doc(
            z.string().check(z.regex(registryPattern, `must be ${registryRule}`)),
            "A registry that has the same images, put before each of the set's references",
          ),
        ),
        dockerCli: z.optional(
          doc(
            z.string().check(z.regex(/^[^\s]+$/, "must be an image, 'auto' or 'none'")),
            "An image whose /usr/local/bin/docker, a static program, is the docker command of real agents; 'none': their own image's. 'auto' takes docker:28-cli where the set's Mesos has none that today's engines accept",
            defaults.images.dockerCli,
          ),
        ),
      }),
      'Where the images of the real programs come from',
    ),
  ),
  network: z.optional(
    doc(
      z.strictObject({
        addresses: z.optional(
          doc(
            z.enum(['auto', 'per-node', 'port-blocks']),
            'A loopback address for each node, or a block of ports for each on one address',
            defaults.network.addresses,
          ),
        ),
        subnet: z.optional(
          doc(z.cidrv4('must be an IPv4 subnet like 10.77.0.0/24'), "Subnet of the cluster's network"),
        ),
        domain: z.optional(
          doc(
            z.string().check(z.regex(/^[a-zA-Z0-9-]+(\.[a-zA-Z0-9-]+)*$/, 'must be a domain name')),
            'Domain of Mesos-DNS',
            defaults.network.domain,
          ),
        ),
        publish: z.optional(doc(ip(), 'Address to listen on instead of loopback ones')),
        share: z.optional(
          doc(
            z.boolean(),
            "Whether everybody who reaches the cluster's ports may use it, and thereby run commands as you. Default: only if `publish` is set to an address that others reach",
          ),
        ),
        credentials: z.optional(
          doc(
            z.boolean(),
            'Whether clients need a user and a password, which devcluster makes and `devcluster env` prints; for local processes',
            defaults.network.credentials,
          ),
        ),
        pages: z.optional(
          doc(
            z.array(
              z
                .string()
                .check(
                  z.regex(
                    /^https?:\/\/[^/\s]+$/,
                    'must be an origin like https://dashboard.example.com, without a path',
                  ),
                ),
            ),
            "Web pages, by their origins, that may read Mesos' state and its tasks' output by JSONP besides Mesos' own",
          ),
        ),
        resolvers: z.optional(doc(z.array(ip()), "Where Mesos-DNS sends other names. Default: the system's resolvers")),
      }),
      'Addresses and names',
    ),
  ),
  ports: z.optional(
    doc(
      z.strictObject(
        Object.fromEntries(portNames.map((name) => [name, z.optional(port())])) as Record<
          PortName,
          z.ZodMiniOptional<ReturnType<typeof port>>
        >,
      ),
      'Fixed ports; one that is taken is an error. Default: the standard ones, shifted when one is taken',
    ),
  ),
  apps: z.optional(doc(z.array(z.string()), 'Files or folders with app definitions that `up` deploys')),
  catalog: z.optional(
    doc(
      z.array(z.string().check(z.minLength(1, 'must name an entry of the catalog'))),
      'What the apps need of the catalog, such as postgres, by name, folder or git URL; `up` adds it before them',
    ),
  ),
  samples: z.optional(doc(z.boolean(), 'Whether `up` deploys the sample apps', defaults.samples)),
  secrets: z.optional(
    doc(
      z.record(
        z
          .string()
          .check(z.regex(/^[A-Za-z0-9_./-]+$/, 'must be letters, digits, dots, hyphens, underscores and slashes')),
        z.union([z.strictObject({ file: z.string() }), z.strictObject({ env: z.string() })]),
      ),
      'Secrets by name, each read from a file or a variable when an app needs it',
    ),
  ),
  seed: z.optional(
    doc(
      z.string().check(z.minLength(1)),
      "Makes the random choices of devcluster's own servers repeatable: ports, ids, elections' time limits",
    ),
  ),
  timeouts: z.optional(
    doc(
      z.strictObject({
        up: z.optional(doc(seconds(), 'Seconds for `up` as a whole', defaults.timeouts.up)),
        service: z.optional(doc(seconds(), 'Seconds for a component to get ready', defaults.timeouts.service)),
        deployment: z.optional(doc(seconds(), 'Seconds for a deployment', defaults.timeouts.deployment)),
      }),
      'Time limits',
    ),
  ),
  budgets: z.optional(
    doc(
      z.strictObject({
        output: z.optional(
          doc(
            megabytes(),
            "MB for each of a task's stdout and stderr, and for Docker's copy of them; the oldest output is dropped",
            defaults.budgets.output,
          ),
        ),
        endedSandboxes: z.optional(
          doc(
            megabytes(),
            'MB for the sandboxes of ended tasks on each node; the oldest are removed',
            defaults.budgets.endedSandboxes,
          ),
        ),
        endedSandboxCount: z.optional(
          doc(
            z.int().check(z.gte(1, 'must be at least 1')),
            'How many sandboxes of ended tasks each node keeps',
            defaults.budgets.endedSandboxCount,
          ),
        ),
      }),
      "Limits for the disk space that tasks use on devcluster's own agents; persistent volumes don't count",
    ),
  ),
});

// The types used elsewhere are written by hand to be readable; this keeps them consistent with the schema.
const _schemaFitsTypes = (value: z.infer<typeof configSchema>): RawConfig => value;
void _schemaFitsTypes;

/** The schema as JSON Schema, for editors. */
export function jsonSchema(): object {
  const schema = z.toJSONSchema(configSchema, { target: 'draft-7', io: 'input' });
  return { title: 'devcluster.yml', ...schema };
}
