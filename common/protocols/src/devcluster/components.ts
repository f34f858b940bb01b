/**
 * The table of the components that a cluster consists of, with their ports. Commands, servers and the console share it.
 */

/** A port that a component listens on. */
export interface PortRow {
  /** The standard port number. */
  number: number;
  /** The port is only used between services of the same component, at the nodes' own addresses. */
  internal?: true;
  /** The port is also opened for UDP. */
  udp?: true;
  /**
   * The port serves names that end in .localhost, which browsers resolve to 127.0.0.1 by themselves. So the host
   * machine opens it at that address, with a different port number for each node.
   */
  localhost?: true;
  /** HTTP: pages for people, or only an API for programs. */
  http?: 'pages' | 'api';
  /** The port's name among the cluster's endpoints. */
  endpoint?: EndpointName;
  /** The endpoint's title for users. */
  title?: string;
  /** The environment variable with its address. */
  variable?: string;
}

/** What the rest of devcluster needs to know about a component. */
export interface ComponentRow {
  /** The title for all services of the component. */
  title: string;
  /** The label for one service, shown next to its node. */
  label: string;
  /** The version that the embedded server reports. */
  version: string;
  /** `control`: only on the nodes that keep the cluster's state. */
  placement: 'control' | 'every node';
  /** Whether its services can't do anything before a majority of them runs. */
  quorum?: true;
  /** The components that it depends on. */
  needs: readonly Component[];
  /** Whether the component is devcluster's own addition, which is the same for every engine (embedded or upstream). */
  own?: true;
  /** The component's ports by name, the main one first. */
  ports: Readonly<Record<string, PortRow>>;
}

const mesosVersion = '1.11.0';

/** The rows are in start order: dependencies come first. */
const componentRows = {
  zookeeper: {
    title: 'ZooKeeper',
    label: 'ZooKeeper',
    version: '3.8.0',
    placement: 'control',
    quorum: true,
    needs: [],
    ports: {
      zookeeper: { number: 2181, endpoint: 'zookeeper', title: 'ZooKeeper', variable: 'ZK_HOSTS' },
      'zookeeper-peer': { number: 2888, internal: true },
      'zookeeper-election': { number: 3888, internal: true },
    },
  },
  'mesos-master': {
    title: 'Mesos masters',
    label: 'master',
    version: mesosVersion,
    placement: 'control',
    quorum: true,
    needs: ['zookeeper'],
    ports: {
      'mesos-master': { number: 5050, http: 'pages', endpoint: 'mesos', title: 'Mesos', variable: 'MESOS_MASTER_URL' },
    },
  },
  'mesos-agent': {
    title: 'Mesos agents',
    label: 'agent',
    version: mesosVersion,
    placement: 'every node',
    needs: ['zookeeper', 'mesos-master'],
    ports: { 'mesos-agent': { number: 5051, http: 'api', variable: 'MESOS_AGENT_URL' } },
  },
  marathon: {
    title: 'Marathon',
    label: 'Marathon',
    version: '1.11.24',
    placement: 'control',
    needs: ['zookeeper', 'mesos-master'],
    ports: {
      marathon: { number: 8080, http: 'pages', endpoint: 'marathon', title: 'Marathon', variable: 'MARATHON_URL' },
    },
  },
  'mesos-dns': {
    title: 'Mesos-DNS',
    label: 'Mesos-DNS',
    version: '0.8.0',
    placement: 'every node',
    needs: ['mesos-master'],
    ports: {
      dns: { number: 53, udp: true, endpoint: 'dns', title: 'DNS', variable: 'MESOS_DNS_SERVER' },
      'mesos-dns-http': {
        number: 8123,
        http: 'api',
        endpoint: 'mesosDns',
        title: 'Mesos-DNS',
        variable: 'MESOS_DNS_URL',
      },
    },
  },
  console: {
    title: 'Console',
    label: 'console',
    version: '0.16.0',
    placement: 'control',
    own: true,
    needs: [],
    ports: {
      console: { number: 8090, http: 'pages', endpoint: 'console', title: 'Console' },
      'console-apps': { number: 8091, localhost: true },
    },
  },
  'load-balancer': {
    title: 'Load balancers',
    label: 'balancer',
    version: '0.16.0',
    placement: 'every node',
    own: true,
    needs: ['marathon'],
    // The balancer opens marathon-lb's ports too, but only while no task has them, so they aren't reserved.
    ports: {
      'load-balancer': { number: 8186, http: 'api' },
      'load-balancer-apps': { number: 8187, localhost: true },
    },
  },
} as const;

type Rows = typeof componentRows;
/** A kind of service, on any node and with any engine. */
export type Component = keyof Rows;
type PortsOf<C extends Component> = Rows[C]['ports'];
/** The name of every port that a node may listen on. */
export type PortName = { [C in Component]: keyof PortsOf<C> }[Component];

type EndpointOf<Ports> = { [P in keyof Ports]: Ports[P] extends { endpoint: infer Name } ? Name : never }[keyof Ports];
/** The name of an address of the cluster. */
export type EndpointName = { [C in Component]: EndpointOf<PortsOf<C>> }[Component];

/** The components of a cluster. Their configuration and readiness checks are in src/components. */
export const componentTable: Readonly<Record<Component, ComponentRow>> = componentRows;
export const components = Object.keys(componentRows) as Component[];

/** The ports of all components. */
export const portTable = Object.assign(
  {},
  ...components.map((component) => componentRows[component].ports),
) as Readonly<Record<PortName, PortRow>>;
export const portNames = Object.keys(portTable) as PortName[];
export const standardPorts = Object.fromEntries(portNames.map((name) => [name, portTable[name].number])) as Readonly<
  Record<PortName, number>
>;

/**
 * The components that elect a leader through ZooKeeper (masters and Marathon): the control services with dependencies.
 */
export const electedComponents = components.filter(
  (component) => componentTable[component].placement === 'control' && componentTable[component].needs.length > 0,
);

/** The endpoints that are web pages. */
export const pageEndpoints = portNames.flatMap((name) =>
  portTable[name].http === 'pages' ? (portTable[name].endpoint ?? []) : [],
);

/** The components that run apps. */
export const appComponents: readonly Component[] = ['marathon', 'mesos-agent'];

/** The components on a node. Only control nodes run the components that keep the cluster's state. */
export function componentsOf(
  { control }: { control: boolean },
  clusterComponents: readonly Component[] = components,
): Component[] {
  return clusterComponents.filter((component) => control || componentTable[component].placement === 'every node');
}

/** The ports that a component listens on, the main one first. */
export function portsOf(component: Component): PortName[] {
  return Object.keys(componentRows[component].ports) as PortName[];
}
