// The servers that apps commonly expect, and how to recognise them. The catalog's READMEs have the same values.
import { splitWords } from '#support/text/split-words';

export interface ServiceKind {
  /** The name of the catalog's entry, or of the cluster's own component. */
  name: string;
  /** Matches the words for it in schemes, and in the names of variables, hosts and images. */
  word: RegExp;
  port: number;
  /** The entry's default version. */
  version?: string;
  scheme?: string;
  user?: string;
  /** Whether the entry also runs without a password. */
  hasOptionalPassword?: boolean;
  /** Whether the entry has the option `database`. */
  isSql?: boolean;
  /** Whether the cluster runs it anyway. */
  isOwn?: boolean;
}

const kinds: readonly ServiceKind[] = [
  {
    name: 'postgres',
    version: '17.9',
    word: /^(postgres(ql)?|postgis|pg|pgsql)$/,
    port: 5432,
    scheme: 'postgresql',
    user: 'postgres',
    isSql: true,
  },
  {
    name: 'mysql',
    version: '8.4.10',
    word: /^(mysql|percona)$/,
    port: 3306,
    scheme: 'mysql',
    user: 'root',
    isSql: true,
  },
  { name: 'mariadb', version: '11.8.8', word: /^mariadb$/, port: 3306, scheme: 'mysql', user: 'root', isSql: true },
  {
    name: 'mongodb',
    version: '8.0.23',
    word: /^mongo(db)?$/,
    port: 27017,
    scheme: 'mongodb',
    user: 'root',
    hasOptionalPassword: true,
  },
  {
    name: 'redis',
    version: '7.4.1',
    word: /^rediss?$/,
    port: 6379,
    scheme: 'redis',
    user: 'default',
    hasOptionalPassword: true,
  },
  { name: 'rabbitmq', version: '4.2.5', word: /^(rabbit(mq)?|amqps?)$/, port: 5672, scheme: 'amqp', user: 'rabbitmq' },
  {
    name: 'minio',
    version: 'RELEASE.2026-08-04T00-00-00Z',
    word: /^minio$/,
    port: 9000,
    scheme: 'http',
    user: 'minio',
  },
  { name: 'opensearch', version: '3.5.0', word: /^(opensearch|elastic(search)?|es)$/, port: 9200, scheme: 'http' },
  { name: 'kafka', version: '3.9.1', word: /^kafka$/, port: 9092 },
  { name: 'cassandra', version: '5.0.8', word: /^cassandra$/, port: 9042 },
  { name: 'zookeeper', word: /^(zookeeper|zk)$/, port: 2181, isOwn: true },
  { name: 'mesos', word: /^mesos$/, port: 5050, scheme: 'http', isOwn: true },
];

/** These words name a tool beside the server, as in `kafka-manager` or `MESOS_AGENT_HOST`. */
const toolWord =
  /^(manager|exporter|admin|ui|rest|proxy|registry|sentinel|commander|express|agent|slave|dns|apm|mgmt|management)$/;

/** The last word decides, since `KAFKA_ZOOKEEPER_CONNECT` leads to ZooKeeper. */
export function findKindByName(name: string): ServiceKind | undefined {
  const all = splitWords(name.replace(/\d+/g, ' '));
  // Beside other words, these have other meanings, as in `AWS_ELASTIC_BEANSTALK`.
  const words = all.filter((word) => all.length === 1 || !/^(es|elastic|pg)$/.test(word) || all.at(-1) === 'search');
  if (words.some((word) => toolWord.test(word))) return undefined;
  return words.flatMap((word) => kinds.find((kind) => kind.word.test(word)) ?? []).at(-1);
}

/** Web servers use 9000 and 5050 too, so those ports are no evidence. */
export const findKindByPort = (port: number | undefined) =>
  kinds.find((kind) => kind.port === port && port !== 9000 && port !== 5050);
