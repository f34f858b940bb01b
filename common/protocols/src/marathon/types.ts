/**
 * The JSON objects of Marathon's REST API (version 1.11). Source: docs/docs/rest-api/public/api/v2 and
 * core/event/Events.scala of Marathon.
 */
import type { Choice } from './choices.ts';

/** ISO-8601, UTC, milliseconds: `2024-05-01T10:00:00.000Z`. Timestamps of this form sort as text. */
export type Timestamp = string;

/** An absolute path such as `/shop/web`; `/` is the root group. */
export type PathId = string;

export type Labels = Readonly<Record<string, string>>;

export type EnvValue = string | { readonly secret: string };

/** `[field, operator]` or `[field, operator, value]`. */
export type Constraint = readonly [string, string] | readonly [string, string, string];

export interface AppNetwork {
  readonly mode: Choice<'networkMode'>;
  readonly name?: string;
  readonly labels?: Labels;
}

export type NetworkProtocol = Choice<'portProtocol'>;

export interface PortDefinition {
  /** The service port; 0 until one is assigned. Also the host port when `requirePorts` is set. */
  readonly port: number;
  readonly protocol: NetworkProtocol;
  readonly name?: string;
  readonly labels?: Labels;
}

export interface PortMapping {
  /** 0: the same number as the host port. */
  readonly containerPort: number;
  /** Absent: no host port; 0: any offered port. */
  readonly hostPort?: number;
  /** 0 until one is assigned. */
  readonly servicePort: number;
  readonly protocol: NetworkProtocol;
  readonly name?: string;
  readonly labels?: Labels;
  readonly networkNames?: readonly string[];
}

export interface DockerParameter {
  readonly key: string;
  readonly value: string;
}

export interface DockerContainer {
  readonly image: string;
  readonly forcePullImage: boolean;
  readonly privileged: boolean;
  readonly parameters: readonly DockerParameter[];
  readonly pullConfig?: { readonly secret: string };
  readonly credential?: { readonly principal: string; readonly secret?: string };
}

interface HostVolume {
  readonly containerPath: string;
  readonly hostPath: string;
  readonly mode: Choice<'volumeMode'>;
}

export interface PersistentVolume {
  readonly containerPath: string;
  readonly mode: Choice<'volumeMode'>;
  readonly persistent: {
    readonly type?: Choice<'diskType'>;
    /** MiB. */
    readonly size: number;
    readonly maxSize?: number;
    readonly profileName?: string;
    readonly constraints?: readonly Constraint[];
  };
}

interface ExternalVolume {
  readonly containerPath: string;
  readonly mode: Choice<'volumeMode'>;
  readonly external: {
    readonly size?: number;
    readonly name?: string;
    readonly provider?: string;
    readonly options?: Readonly<Record<string, unknown>>;
    readonly shared?: boolean;
  };
}

interface SecretVolume {
  readonly containerPath: string;
  readonly secret: string;
}

export type AppVolume = HostVolume | PersistentVolume | ExternalVolume | SecretVolume;

export interface LinuxInfo {
  readonly seccomp?: { readonly profileName?: string; readonly unconfined: boolean };
  readonly ipcInfo?: { readonly mode: Choice<'ipcMode'>; readonly shmSize?: number };
}

export interface AppContainer {
  readonly type: Choice<'containerType'>;
  readonly docker?: DockerContainer;
  readonly volumes: readonly AppVolume[];
  /** Only without host networking. */
  readonly portMappings?: readonly PortMapping[];
  readonly linuxInfo?: LinuxInfo;
}

export interface AppHealthCheck {
  readonly protocol: Choice<'healthCheckProtocol'>;
  readonly path?: string;
  readonly port?: number;
  readonly portIndex?: number;
  readonly command?: { readonly value: string };
  readonly gracePeriodSeconds: number;
  readonly intervalSeconds: number;
  readonly timeoutSeconds: number;
  readonly maxConsecutiveFailures: number;
  readonly delaySeconds: number;
  readonly ignoreHttp1xx?: boolean;
  readonly ipProtocol: Choice<'ipProtocol'>;
}

interface AppCheck {
  readonly http?: {
    readonly portIndex?: number;
    readonly port?: number;
    readonly path?: string;
    readonly scheme: Choice<'httpScheme'>;
  };
  readonly tcp?: { readonly portIndex?: number; readonly port?: number };
  readonly exec?: { readonly command: { readonly shell: string } | { readonly argv: readonly string[] } };
  readonly intervalSeconds: number;
  readonly timeoutSeconds: number;
  readonly delaySeconds: number;
}

export interface ReadinessCheck {
  readonly name: string;
  readonly protocol: Choice<'httpScheme'>;
  readonly path: string;
  readonly portName: string;
  readonly intervalSeconds: number;
  readonly timeoutSeconds: number;
  readonly httpStatusCodesForReady: readonly number[];
  readonly preserveLastResponse: boolean;
}

export interface UpgradeStrategy {
  /** The proportion of instances, 0 to 1, that must stay healthy during an upgrade. */
  readonly minimumHealthCapacity: number;
  /** The proportion of additional instances, 0 to 1, that may run during an upgrade. */
  readonly maximumOverCapacity: number;
}

export type UnreachableStrategy =
  'disabled' | { readonly inactiveAfterSeconds: number; readonly expungeAfterSeconds: number };

export type KillSelection = Choice<'killSelection'>;

export interface Artifact {
  readonly uri: string;
  readonly extract: boolean;
  readonly executable: boolean;
  readonly cache: boolean;
  readonly destPath?: string;
}

interface VersionInfo {
  readonly lastScalingAt: Timestamp;
  readonly lastConfigChangeAt: Timestamp;
}

export type ResourceLimit = number | 'unlimited';

/** What apps and pods have in common, so that deployments, launching and placement treat both alike. */
export interface CommonDefinition {
  readonly id: PathId;
  readonly acceptedResourceRoles?: readonly string[];
  readonly backoffFactor: number;
  readonly backoffSeconds: number;
  readonly constraints: readonly Constraint[];
  readonly env: Readonly<Record<string, EnvValue>>;
  readonly instances: number;
  readonly killSelection: KillSelection;
  readonly labels: Labels;
  readonly maxLaunchDelaySeconds: number;
  readonly networks: readonly AppNetwork[];
  readonly role: string;
  readonly secrets: Readonly<Record<string, { readonly source: string }>>;
  readonly unreachableStrategy: UnreachableStrategy;
  readonly upgradeStrategy: UpgradeStrategy;
  readonly user?: string;
  readonly version: Timestamp;
  readonly versionInfo: VersionInfo;
}

/**
 * An application with all defaults, and legacy fields converted. The API's JSON omits empty collections; see {@link
 * AppJson}.
 */
export interface AppDefinition extends CommonDefinition {
  readonly args: readonly string[];
  readonly check?: AppCheck;
  readonly cmd?: string;
  readonly container?: AppContainer;
  readonly cpus: number;
  /** Absolute paths of apps or groups. */
  readonly dependencies: readonly PathId[];
  /** MiB, as `mem`. */
  readonly disk: number;
  readonly executor: string;
  readonly executorResources?: { readonly cpus: number; readonly mem: number; readonly disk: number };
  readonly fetch: readonly Artifact[];
  readonly gpus: number;
  readonly healthChecks: readonly AppHealthCheck[];
  readonly mem: number;
  /** Only with host networking. */
  readonly portDefinitions?: readonly PortDefinition[];
  readonly readinessChecks: readonly ReadinessCheck[];
  readonly requirePorts: boolean;
  readonly residency?: {
    readonly relaunchEscalationTimeoutSeconds: number;
    readonly taskLostBehavior: Choice<'taskLostBehavior'>;
  };
  readonly resourceLimits?: { readonly cpus?: ResourceLimit; readonly mem?: ResourceLimit };
  readonly taskKillGracePeriodSeconds?: number;
  readonly tty?: boolean;
}

type OmittedWhenEmpty =
  'args' | 'constraints' | 'dependencies' | 'env' | 'fetch' | 'healthChecks' | 'readinessChecks' | 'secrets';

/** An application in the API's format. */
export type AppJson = Omit<AppDefinition, OmittedWhenEmpty> & Partial<Pick<AppDefinition, OmittedWhenEmpty>>;

/** An app as `/v2/apps` and `/v2/groups` list it: its definition, and the state of its tasks if that was requested. */
export interface AppInfo extends AppJson {
  readonly tasksStaged?: number;
  readonly tasksRunning?: number;
  readonly tasksHealthy?: number;
  readonly tasksUnhealthy?: number;
  readonly deployments?: readonly { readonly id: string }[];
  readonly tasks?: readonly Task[];
  readonly readinessCheckResults?: readonly ReadinessCheckResult[];
  readonly lastTaskFailure?: TaskFailure;
  readonly tasksStats?: TaskStatsByVersion;
  /** Only the embedded Marathon has this field, and only during `devcluster intercept`. */
  readonly intercepted?: true;
}

export interface GroupInfo {
  readonly id: PathId;
  readonly apps?: readonly AppInfo[];
  /** Whole definitions: see pods.ts. */
  readonly pods?: readonly { readonly id: PathId }[];
  readonly groups?: readonly GroupInfo[];
  readonly dependencies: readonly PathId[];
  readonly version: Timestamp;
  readonly enforceRole?: boolean;
}

export interface IpAddress {
  readonly ipAddress: string;
  readonly protocol: Choice<'ipProtocol'>;
}

export interface Health {
  readonly alive: boolean;
  readonly consecutiveFailures: number;
  readonly instanceId: string;
  readonly firstSuccess?: Timestamp;
  readonly lastSuccess?: Timestamp;
  readonly lastFailure?: Timestamp;
  readonly lastFailureCause?: string;
}

export interface CheckStatus {
  readonly http?: { readonly statusCode: number };
  readonly tcp?: { readonly succeeded: boolean };
  readonly command?: { readonly exitCode: number };
}

/** A volume that outlives the tasks of its instance. */
export interface LocalVolumeId {
  readonly runSpecId: PathId;
  /** For an app's volume; for a pod's it is the volume's name. */
  readonly containerPath: string;
  readonly uuid: string;
  readonly persistenceId: string;
}

/** An instance of an app, as `/v2/tasks` lists it. */
export interface Task {
  readonly appId: PathId;
  readonly id: string;
  readonly host: string;
  readonly slaveId?: string;
  /** The Mesos name of the state, `TASK_STAGING` until Mesos reported one. */
  readonly state: string;
  readonly ports: readonly number[];
  readonly servicePorts: readonly number[];
  readonly ipAddresses: readonly IpAddress[];
  readonly stagedAt?: Timestamp;
  readonly startedAt?: Timestamp;
  readonly version?: Timestamp;
  readonly healthCheckResults: readonly Health[];
  readonly checkResult?: CheckStatus;
  readonly localVolumes: readonly LocalVolumeId[];
  readonly region?: string;
  readonly zone?: string;
  readonly role: string;
}

/** How a task of an app has failed. */
export interface TaskFailure {
  readonly appId: PathId;
  readonly host: string;
  readonly message: string;
  readonly state: string;
  readonly taskId: string;
  readonly timestamp: Timestamp;
  readonly version: Timestamp;
  readonly slaveId?: string;
}

export interface ReadinessCheckResult {
  readonly name: string;
  readonly taskId: string;
  readonly ready: boolean;
  readonly lastResponse?: { readonly status: number; readonly contentType: string; readonly body: string };
}

export interface TaskStats {
  readonly stats: {
    readonly counts: {
      readonly staged: number;
      readonly running: number;
      readonly healthy: number;
      readonly unhealthy: number;
    };
    /** Seconds. */
    readonly lifeTime?: { readonly averageSeconds: number; readonly medianSeconds: number };
  };
}

export interface TaskStatsByVersion {
  readonly startedAfterLastScaling?: TaskStats;
  readonly withLatestConfig?: TaskStats;
  readonly withOutdatedConfig?: TaskStats;
  readonly totalSummary?: TaskStats;
}

export type DeploymentActionName =
  | 'StartApplication'
  | 'StopApplication'
  | 'ScaleApplication'
  | 'RestartApplication'
  | 'StartPod'
  | 'StopPod'
  | 'ScalePod'
  | 'RestartPod';

export interface DeploymentAction {
  readonly action: DeploymentActionName;
  readonly app?: PathId;
  readonly pod?: PathId;
}

export interface DeploymentStep {
  readonly actions: readonly DeploymentAction[];
}

/** The plan as it appears in events. */
export interface DeploymentPlanJson {
  readonly id: string;
  readonly version: Timestamp;
  readonly steps: readonly DeploymentStep[];
}

/** An entry of `GET /v2/deployments`. */
export interface DeploymentInfo {
  readonly id: string;
  readonly version: Timestamp;
  readonly affectedApps: readonly PathId[];
  readonly affectedPods: readonly PathId[];
  readonly steps: readonly DeploymentStep[];
  readonly currentActions: readonly (DeploymentAction & {
    readonly readinessCheckResults: readonly ReadinessCheckResult[];
  })[];
  /** Counted from 1; 0 before the first step has begun. */
  readonly currentStep: number;
  readonly totalSteps: number;
}

/** The deployment that a change has started. It may still be running. */
export interface DeploymentResult {
  readonly version: Timestamp;
  readonly deploymentId: string;
}

/** The reasons for declining an offer, in the order in which they are checked. */
export const offerDeclineReasons = [
  'UnfulfilledRole',
  'UnfulfilledConstraint',
  'NoCorrespondingReservationFound',
  'AgentMaintenance',
  'InsufficientCpus',
  'InsufficientMemory',
  'InsufficientDisk',
  'InsufficientGpus',
  'InsufficientPorts',
  'DeclinedScarceResources',
] as const;

export type OfferDeclineReason = (typeof offerDeclineReasons)[number];

export interface DeclinedOfferStep {
  readonly reason: OfferDeclineReason;
  readonly declined: number;
  readonly processed: number;
}

interface ProcessedOffersSummary {
  readonly processedOffersCount: number;
  readonly unusedOffersCount: number;
  readonly lastUnusedOfferAt?: Timestamp;
  readonly lastUsedOfferAt?: Timestamp;
  readonly rejectSummaryLastOffers: readonly DeclinedOfferStep[];
  readonly rejectSummaryLaunchAttempt: readonly DeclinedOfferStep[];
}

interface OfferAttributeJson {
  readonly name: string;
  readonly text?: string;
  readonly scalar?: number;
  readonly ranges?: readonly { readonly begin: number; readonly end: number }[];
  readonly set?: readonly string[];
}

interface OfferResourceJson extends OfferAttributeJson {
  readonly role: string;
}

export interface UnusedOffer {
  readonly offer: {
    readonly id: string;
    readonly agentId: string;
    readonly hostname: string;
    readonly resources: readonly OfferResourceJson[];
    readonly attributes: readonly OfferAttributeJson[];
  };
  readonly reason: readonly string[];
  readonly timestamp: Timestamp;
}

export interface QueueItem {
  readonly count: number;
  readonly role: string;
  readonly delay: { readonly timeLeftSeconds: number; readonly overdue: boolean };
  readonly since: Timestamp;
  readonly processedOffersSummary: ProcessedOffersSummary;
  readonly lastUnusedOffers?: readonly UnusedOffer[];
  readonly app: AppJson;
}

/** One entry for each path; `/` is the whole object, `/healthChecks(0)` an element of a list. */
export interface FieldErrors {
  readonly path: string;
  readonly errors: readonly string[];
}

/** The body of a response with status 400 or above. Clients should only rely on `message`. */
export interface ErrorBody {
  readonly message: string;
  readonly details?: string | readonly FieldErrors[];
  readonly deployments?: readonly { readonly id: string }[];
}

interface EventBase<T extends string> {
  readonly eventType: T;
  readonly timestamp: Timestamp;
}

/** The data of `GET /v2/events`, by `eventType`. */
export type MarathonEvent =
  | (EventBase<'api_post_event'> & {
      readonly clientIp: string;
      readonly uri: string;
      /** As upstream, only a changed app has `versionInfo`; a new one doesn't. */
      readonly appDefinition: AppJson;
    })
  | (EventBase<'status_update_event'> & {
      readonly slaveId: string;
      readonly taskId: string;
      readonly taskStatus: string;
      readonly message: string;
      readonly appId: PathId;
      readonly host: string;
      readonly ipAddresses: readonly IpAddress[];
      readonly ports: readonly number[];
      readonly version: Timestamp;
    })
  | (EventBase<'instance_changed_event'> & {
      readonly instanceId: string;
      readonly condition: string;
      readonly runSpecId: PathId;
      /** Null while the instance has no agent. */
      readonly agentId: string | null;
      readonly host: string | null;
      readonly runSpecVersion: Timestamp;
    })
  | (EventBase<'instance_health_changed_event'> & {
      readonly instanceId: string;
      readonly runSpecId: PathId;
      readonly healthy: boolean | null;
      readonly runSpecVersion: Timestamp;
    })
  | (EventBase<'unknown_instance_terminated_event'> & {
      readonly instanceId: string;
      readonly runSpecId: PathId;
      readonly condition: string;
    })
  | (EventBase<'health_status_changed_event'> & {
      readonly appId: PathId;
      readonly instanceId: string;
      readonly version: Timestamp;
      readonly alive: boolean;
    })
  | (EventBase<'failed_health_check_event'> & {
      readonly appId: PathId;
      /** Contains the instance's id. */
      readonly taskId: string;
      readonly healthCheck: AppHealthCheck;
    })
  | (EventBase<'unhealthy_instance_kill_event'> & {
      readonly appId: PathId;
      readonly taskId: string;
      readonly instanceId: string;
      readonly version: Timestamp;
      readonly reason: string;
      readonly host: string;
      readonly slaveId?: string;
    })
  | (EventBase<'add_health_check_event'> & {
      readonly appId: PathId;
      readonly version: Timestamp;
      readonly healthCheck: AppHealthCheck;
    })
  | (EventBase<'remove_health_check_event'> & { readonly appId: PathId })
  | (EventBase<'deployment_info' | 'deployment_step_success' | 'deployment_step_failure'> & {
      readonly plan: DeploymentPlanJson;
      readonly currentStep: DeploymentStep;
    })
  | (EventBase<'deployment_success'> & { readonly id: string; readonly plan: DeploymentPlanJson })
  | (EventBase<'deployment_failed'> & {
      readonly id: string;
      readonly plan: DeploymentPlanJson;
      readonly reason?: string;
    })
  | (EventBase<'group_change_success'> & { readonly groupId: PathId; readonly version: Timestamp })
  | (EventBase<'group_change_failed'> & {
      readonly groupId: PathId;
      readonly version: Timestamp;
      readonly reason: string;
    })
  | (EventBase<'app_terminated_event'> & { readonly appId: PathId })
  | (EventBase<'event_stream_attached' | 'event_stream_detached'> & { readonly remoteAddress: string })
  | (EventBase<'scheduler_registered_event'> & { readonly frameworkId: string; readonly master: string })
  | (EventBase<'scheduler_reregistered_event'> & { readonly master: string })
  | EventBase<'scheduler_disconnected_event'>
  | (EventBase<'framework_message_event'> & {
      readonly executorId: string;
      readonly slaveId: string;
      readonly message: readonly number[];
    })
  | (EventBase<'pod_created_event' | 'pod_updated_event' | 'pod_deleted_event'> & {
      readonly clientIp: string;
      readonly uri: string;
    });

export type MarathonEventType = MarathonEvent['eventType'];

/** `GET /v2/info`. Unset options are `null`. */
export interface MarathonInfo {
  readonly name: string;
  readonly version: string;
  readonly buildref: string;
  readonly elected: boolean;
  readonly leader?: string;
  readonly frameworkId?: string;
  readonly marathon_config: Readonly<Record<string, unknown>>;
  readonly zookeeper_config: Readonly<Record<string, unknown>>;
  readonly http_config: Readonly<Record<string, unknown>>;
}

/** An app or a pod. Definitions may omit everything but the id. */
export type AppInput = { id: string } & Record<string, unknown>;
export type GroupInput = { id: string } & Record<string, unknown>;
