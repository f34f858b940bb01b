// Written by `npm run generate` from schema-table.ts; change that, not this.

export type SchedulerCall = {
  framework_id?: FrameworkID;
  type?: SchedulerCallType;
  subscribe?: SchedulerCallSubscribe;
  accept?: SchedulerCallAccept;
  decline?: SchedulerCallDecline;
  accept_inverse_offers?: SchedulerCallAcceptInverseOffers;
  decline_inverse_offers?: SchedulerCallDeclineInverseOffers;
  revive?: SchedulerCallRevive;
  kill?: SchedulerCallKill;
  shutdown?: SchedulerCallShutdown;
  acknowledge?: SchedulerCallAcknowledge;
  acknowledge_operation_status?: SchedulerCallAcknowledgeOperationStatus;
  reconcile?: SchedulerCallReconcile;
  reconcile_operations?: SchedulerCallReconcileOperations;
  message?: SchedulerCallMessage;
  request?: SchedulerCallRequest;
  suppress?: SchedulerCallSuppress;
  update_framework?: SchedulerCallUpdateFramework;
};
export type SchedulerEvent =
  | { type: 'SUBSCRIBED'; subscribed: SchedulerEventSubscribed }
  | { type: 'OFFERS'; offers: SchedulerEventOffers }
  | { type: 'INVERSE_OFFERS'; inverse_offers: SchedulerEventInverseOffers }
  | { type: 'RESCIND'; rescind: SchedulerEventRescind }
  | { type: 'RESCIND_INVERSE_OFFER'; rescind_inverse_offer: SchedulerEventRescindInverseOffer }
  | { type: 'UPDATE'; update: SchedulerEventUpdate }
  | { type: 'UPDATE_OPERATION_STATUS'; update_operation_status: SchedulerEventUpdateOperationStatus }
  | { type: 'MESSAGE'; message: SchedulerEventMessage }
  | { type: 'FAILURE'; failure: SchedulerEventFailure }
  | { type: 'ERROR'; error: SchedulerEventError }
  | { type: 'HEARTBEAT' };
export type FrameworkID = { value: string };
export type SchedulerCallSubscribe = {
  framework_info: FrameworkInfo;
  suppressed_roles?: string[];
  offer_constraints?: SchedulerOfferConstraints;
};
export type SchedulerCallAccept = { offer_ids: OfferID[]; operations?: OfferOperation[]; filters?: Filters };
export type SchedulerCallDecline = { offer_ids: OfferID[]; filters?: Filters };
export type SchedulerCallAcceptInverseOffers = { inverse_offer_ids?: OfferID[]; filters?: Filters };
export type SchedulerCallDeclineInverseOffers = { inverse_offer_ids?: OfferID[]; filters?: Filters };
export type SchedulerCallRevive = { roles?: string[] };
export type SchedulerCallKill = { task_id: TaskID; agent_id?: AgentID; kill_policy?: KillPolicy };
export type SchedulerCallShutdown = { executor_id: ExecutorID; agent_id: AgentID };
export type SchedulerCallAcknowledge = { agent_id: AgentID; task_id: TaskID; uuid: string };
export type SchedulerCallAcknowledgeOperationStatus = {
  agent_id?: AgentID;
  resource_provider_id?: ResourceProviderID;
  uuid: string;
  operation_id: OperationID;
};
export type SchedulerCallReconcile = { tasks?: SchedulerCallReconcileTask[] };
export type SchedulerCallReconcileOperations = { operations?: SchedulerCallReconcileOperationsOperation[] };
export type SchedulerCallMessage = { agent_id: AgentID; executor_id: ExecutorID; data: string };
export type SchedulerCallRequest = { requests?: Request[] };
export type Request = { agent_id?: AgentID; resources?: Resource[] };
export type SchedulerCallSuppress = { roles?: string[] };
export type SchedulerCallUpdateFramework = {
  framework_info: FrameworkInfo;
  suppressed_roles?: string[];
  offer_constraints?: SchedulerOfferConstraints;
};
export type SchedulerEventSubscribed = {
  framework_id: FrameworkID;
  heartbeat_interval_seconds?: number;
  master_info?: MasterInfo;
};
export type SchedulerEventOffers = { offers: Offer[] };
export type SchedulerEventInverseOffers = { inverse_offers?: InverseOffer[] };
export type SchedulerEventRescind = { offer_id: OfferID };
export type SchedulerEventRescindInverseOffer = { inverse_offer_id: OfferID };
export type SchedulerEventUpdate = { status: TaskStatus };
export type SchedulerEventUpdateOperationStatus = { status: OperationStatus };
export type SchedulerEventMessage = { agent_id: AgentID; executor_id: ExecutorID; data: string };
export type SchedulerEventFailure = { agent_id?: AgentID; executor_id?: ExecutorID; status?: number };
export type SchedulerEventError = { message: string };
export type FrameworkInfo = {
  user: string;
  name: string;
  id?: FrameworkID;
  failover_timeout?: number;
  checkpoint?: boolean;
  role?: string;
  roles?: string[];
  hostname?: string;
  principal?: string;
  webui_url?: string;
  capabilities?: FrameworkInfoCapability[];
  labels?: Labels;
  offer_filters?: Record<string, OfferFilters>;
};
export type SchedulerOfferConstraints = { role_constraints?: Record<string, SchedulerOfferConstraintsRoleConstraints> };
export type OfferID = { value: string };
export type OfferOperation = {
  type?: OfferOperationType;
  id?: OperationID;
  launch?: OfferOperationLaunch;
  launch_group?: OfferOperationLaunchGroup;
  reserve?: OfferOperationReserve;
  unreserve?: OfferOperationUnreserve;
  create?: OfferOperationCreate;
  destroy?: OfferOperationDestroy;
  grow_volume?: OfferOperationGrowVolume;
  shrink_volume?: OfferOperationShrinkVolume;
  create_disk?: OfferOperationCreateDisk;
  destroy_disk?: OfferOperationDestroyDisk;
};
export type Filters = { refuse_seconds?: number };
export type TaskID = { value: string };
export type AgentID = { value: string };
export type KillPolicy = { grace_period?: DurationInfo };
export type ExecutorID = { value: string };
export type ResourceProviderID = { value: string };
export type OperationID = { value: string };
export type SchedulerCallReconcileTask = { task_id: TaskID; agent_id?: AgentID };
export type SchedulerCallReconcileOperationsOperation = {
  operation_id: OperationID;
  agent_id?: AgentID;
  resource_provider_id?: ResourceProviderID;
};
export type MasterInfo = {
  id: string;
  ip: number;
  port: number;
  pid?: string;
  hostname?: string;
  version?: string;
  address?: Address;
  domain?: DomainInfo;
  capabilities?: MasterInfoCapability[];
};
export type Offer = {
  id: OfferID;
  framework_id: FrameworkID;
  agent_id: AgentID;
  hostname: string;
  url?: URL;
  domain?: DomainInfo;
  resources: Resource[];
  attributes?: Attribute[];
  executor_ids?: ExecutorID[];
  unavailability?: Unavailability;
  allocation_info?: ResourceAllocationInfo;
};
export type InverseOffer = {
  id: OfferID;
  url?: URL;
  framework_id: FrameworkID;
  agent_id?: AgentID;
  unavailability: Unavailability;
  resources?: Resource[];
};
export type TaskStatus = {
  task_id: TaskID;
  state: TaskState;
  message?: string;
  source?: TaskStatusSource;
  reason?: TaskStatusReason;
  data?: string;
  agent_id?: AgentID;
  executor_id?: ExecutorID;
  timestamp?: number;
  uuid?: string;
  healthy?: boolean;
  check_status?: CheckStatusInfo;
  labels?: Labels;
  container_status?: ContainerStatus;
  unreachable_time?: TimeInfo;
  limitation?: TaskResourceLimitation;
};
export type OperationStatus = {
  operation_id?: OperationID;
  state: OperationState;
  message?: string;
  converted_resources?: Resource[];
  uuid?: UUID;
  agent_id?: AgentID;
  resource_provider_id?: ResourceProviderID;
};
export type FrameworkInfoCapability = { type?: FrameworkInfoCapabilityType };
export type Labels = { labels: Label[] };
export type OfferFilters = { min_allocatable_resources?: OfferFiltersMinAllocatableResources };
export type SchedulerOfferConstraintsRoleConstraints = { groups?: SchedulerOfferConstraintsRoleConstraintsGroup[] };
export type OfferOperationLaunch = { task_infos: TaskInfo[] };
export type OfferOperationLaunchGroup = { executor: ExecutorInfo; task_group: TaskGroupInfo };
export type OfferOperationReserve = { source?: Resource[]; resources: Resource[] };
export type OfferOperationUnreserve = { resources: Resource[] };
export type OfferOperationCreate = { volumes: Resource[] };
export type OfferOperationDestroy = { volumes: Resource[] };
export type OfferOperationGrowVolume = { volume: Resource; addition: Resource };
export type OfferOperationShrinkVolume = { volume: Resource; subtract: ValueScalar };
export type OfferOperationCreateDisk = {
  source: Resource;
  target_type: ResourceDiskInfoSourceType;
  target_profile?: string;
};
export type OfferOperationDestroyDisk = { source: Resource };
export type DurationInfo = { nanoseconds: number };
export type Address = { hostname?: string; ip?: string; port: number };
export type DomainInfo = { fault_domain?: DomainInfoFaultDomain };
export type MasterInfoCapability = { type?: MasterInfoCapabilityType };
export type URL = { scheme: string; address: Address; path?: string; query?: Parameter[]; fragment?: string };
export type Resource = {
  provider_id?: ResourceProviderID;
  name: string;
  type: ValueType;
  scalar?: ValueScalar;
  ranges?: ValueRanges;
  set?: ValueSet;
  role?: string;
  allocation_info?: ResourceAllocationInfo;
  reservation?: ResourceReservationInfo;
  reservations?: ResourceReservationInfo[];
  disk?: ResourceDiskInfo;
  revocable?: ResourceRevocableInfo;
  shared?: ResourceSharedInfo;
};
export type Attribute = {
  name: string;
  type: ValueType;
  scalar?: ValueScalar;
  ranges?: ValueRanges;
  set?: ValueSet;
  text?: ValueText;
};
export type Unavailability = { start: TimeInfo; duration?: DurationInfo };
export type ResourceAllocationInfo = { role?: string };
export type CheckStatusInfo = {
  type?: CheckInfoType;
  command?: CheckStatusInfoCommand;
  http?: CheckStatusInfoHttp;
  tcp?: CheckStatusInfoTcp;
};
export type ContainerStatus = {
  container_id?: ContainerID;
  network_infos?: NetworkInfo[];
  cgroup_info?: CgroupInfo;
  executor_pid?: number;
};
export type TimeInfo = { nanoseconds: number };
export type TaskResourceLimitation = { resources?: Resource[] };
export type UUID = { value: string };
export type Label = { key: string; value?: string };
export type OfferFiltersMinAllocatableResources = { quantities?: OfferFiltersResourceQuantities[] };
export type SchedulerOfferConstraintsRoleConstraintsGroup = { attribute_constraints?: SchedulerAttributeConstraint[] };
export type TaskInfo = {
  name: string;
  task_id: TaskID;
  agent_id: AgentID;
  resources?: Resource[];
  executor?: ExecutorInfo;
  command?: CommandInfo;
  container?: ContainerInfo;
  health_check?: HealthCheck;
  check?: CheckInfo;
  kill_policy?: KillPolicy;
  data?: string;
  labels?: Labels;
  discovery?: DiscoveryInfo;
  max_completion_time?: DurationInfo;
  limits?: Record<string, ValueScalar>;
};
export type AgentInfo = {
  hostname: string;
  port?: number;
  resources?: Resource[];
  attributes?: Attribute[];
  id?: AgentID;
  domain?: DomainInfo;
};
export type ExecutorInfo = {
  type?: ExecutorInfoType;
  executor_id: ExecutorID;
  framework_id?: FrameworkID;
  command?: CommandInfo;
  container?: ContainerInfo;
  resources?: Resource[];
  name?: string;
  source?: string;
  data?: string;
  discovery?: DiscoveryInfo;
  shutdown_grace_period?: DurationInfo;
  labels?: Labels;
};
export type TaskGroupInfo = { tasks: TaskInfo[] };
export type ValueScalar = { value: number };
export type DomainInfoFaultDomain = { region: DomainInfoFaultDomainRegionInfo; zone: DomainInfoFaultDomainZoneInfo };
export type Parameter = { key: string; value: string };
export type ValueRanges = { range: ValueRange[] };
export type ValueSet = { item: string[] };
export type ResourceReservationInfo = {
  type?: ResourceReservationInfoType;
  role?: string;
  principal?: string;
  labels?: Labels;
};
export type ResourceDiskInfo = {
  persistence?: ResourceDiskInfoPersistence;
  volume?: Volume;
  source?: ResourceDiskInfoSource;
};
export type ResourceRevocableInfo = Record<string, never>;
export type ResourceSharedInfo = Record<string, never>;
export type ValueText = { value: string };
export type CheckStatusInfoCommand = { exit_code?: number };
export type CheckStatusInfoHttp = { status_code?: number };
export type CheckStatusInfoTcp = { succeeded?: boolean };
export type ContainerID = { value: string; parent?: ContainerID };
export type NetworkInfo = {
  ip_addresses?: NetworkInfoIPAddress[];
  name?: string;
  groups?: string[];
  labels?: Labels;
  port_mappings?: NetworkInfoPortMapping[];
};
export type CgroupInfo = { net_cls?: CgroupInfoNetCls };
export type OfferFiltersResourceQuantities = { quantities?: Record<string, ValueScalar> };
export type SchedulerAttributeConstraint = {
  selector: SchedulerAttributeConstraintSelector;
  predicate: SchedulerAttributeConstraintPredicate;
};
export type CommandInfo = {
  uris?: CommandInfoURI[];
  environment?: Environment;
  shell?: boolean;
  value?: string;
  arguments?: string[];
  user?: string;
};
export type ContainerInfo = {
  type: ContainerInfoType;
  volumes?: Volume[];
  hostname?: string;
  docker?: ContainerInfoDockerInfo;
  mesos?: ContainerInfoMesosInfo;
  network_infos?: NetworkInfo[];
  linux_info?: LinuxInfo;
  rlimit_info?: RLimitInfo;
  tty_info?: TTYInfo;
};
export type HealthCheck = {
  delay_seconds?: number;
  interval_seconds?: number;
  timeout_seconds?: number;
  consecutive_failures?: number;
  grace_period_seconds?: number;
  type?: HealthCheckType;
  command?: CommandInfo;
  http?: HealthCheckHTTPCheckInfo;
  tcp?: HealthCheckTCPCheckInfo;
};
export type CheckInfo = {
  type?: CheckInfoType;
  command?: CheckInfoCommand;
  http?: CheckInfoHttp;
  tcp?: CheckInfoTcp;
  delay_seconds?: number;
  interval_seconds?: number;
  timeout_seconds?: number;
};
export type DiscoveryInfo = {
  visibility: DiscoveryInfoVisibility;
  name?: string;
  environment?: string;
  location?: string;
  version?: string;
  ports?: Ports;
  labels?: Labels;
};
export type DomainInfoFaultDomainRegionInfo = { name: string };
export type DomainInfoFaultDomainZoneInfo = { name: string };
export type ValueRange = { begin: number; end: number };
export type ResourceDiskInfoPersistence = { id: string; principal?: string };
export type Volume = {
  mode: VolumeMode;
  container_path: string;
  host_path?: string;
  image?: Image;
  source?: VolumeSource;
};
export type ResourceDiskInfoSource = {
  type: ResourceDiskInfoSourceType;
  path?: ResourceDiskInfoSourcePath;
  mount?: ResourceDiskInfoSourceMount;
  vendor?: string;
  id?: string;
  metadata?: Labels;
  profile?: string;
};
export type NetworkInfoIPAddress = { protocol?: NetworkInfoProtocol; ip_address?: string };
export type NetworkInfoPortMapping = { host_port: number; container_port: number; protocol?: string };
export type CgroupInfoNetCls = { classid?: number };
export type SchedulerAttributeConstraintSelector = {
  pseudoattribute_type?: SchedulerAttributeConstraintSelectorPseudoattributeType;
  attribute_name?: string;
};
export type SchedulerAttributeConstraintPredicate = {
  exists?: SchedulerAttributeConstraintPredicateExists;
  not_exists?: SchedulerAttributeConstraintPredicateNotExists;
  text_equals?: SchedulerAttributeConstraintPredicateTextEquals;
  text_not_equals?: SchedulerAttributeConstraintPredicateTextNotEquals;
  text_matches?: SchedulerAttributeConstraintPredicateTextMatches;
  text_not_matches?: SchedulerAttributeConstraintPredicateTextNotMatches;
};
export type CommandInfoURI = {
  value: string;
  executable?: boolean;
  extract?: boolean;
  cache?: boolean;
  output_file?: string;
};
export type Environment = { variables: EnvironmentVariable[] };
export type ContainerInfoDockerInfo = {
  image: string;
  network?: ContainerInfoDockerInfoNetwork;
  port_mappings?: ContainerInfoDockerInfoPortMapping[];
  privileged?: boolean;
  parameters?: Parameter[];
  force_pull_image?: boolean;
  volume_driver?: string;
};
export type ContainerInfoMesosInfo = { image?: Image };
export type LinuxInfo = {
  capability_info?: CapabilityInfo;
  bounding_capabilities?: CapabilityInfo;
  effective_capabilities?: CapabilityInfo;
  share_pid_namespace?: boolean;
  seccomp?: SeccompInfo;
  ipc_mode?: LinuxInfoIpcMode;
  shm_size?: number;
  share_cgroups?: boolean;
};
export type RLimitInfo = { rlimits?: RLimitInfoRLimit[] };
export type TTYInfo = { window_size?: TTYInfoWindowSize };
export type HealthCheckHTTPCheckInfo = {
  protocol?: NetworkInfoProtocol;
  scheme?: string;
  port: number;
  path?: string;
  statuses?: number[];
};
export type HealthCheckTCPCheckInfo = { protocol?: NetworkInfoProtocol; port: number };
export type CheckInfoCommand = { command: CommandInfo };
export type CheckInfoHttp = { port: number; path?: string };
export type CheckInfoTcp = { port: number };
export type Ports = { ports: Port[] };
export type Image = { type: ImageType; appc?: ImageAppc; docker?: ImageDocker; cached?: boolean };
export type VolumeSource = {
  type?: VolumeSourceType;
  docker_volume?: VolumeSourceDockerVolume;
  host_path?: VolumeSourceHostPath;
  sandbox_path?: VolumeSourceSandboxPath;
  secret?: Secret;
  csi_volume?: VolumeSourceCSIVolume;
};
export type ResourceDiskInfoSourcePath = { root?: string };
export type ResourceDiskInfoSourceMount = { root?: string };
export type SchedulerAttributeConstraintPredicateExists = Record<string, never>;
export type SchedulerAttributeConstraintPredicateNotExists = Record<string, never>;
export type SchedulerAttributeConstraintPredicateTextEquals = { value: string };
export type SchedulerAttributeConstraintPredicateTextNotEquals = { value: string };
export type SchedulerAttributeConstraintPredicateTextMatches = { regex: string };
export type SchedulerAttributeConstraintPredicateTextNotMatches = { regex: string };
export type EnvironmentVariable = { name: string; type?: EnvironmentVariableType; value?: string; secret?: Secret };
export type ContainerInfoDockerInfoPortMapping = { host_port: number; container_port: number; protocol?: string };
export type CapabilityInfo = { capabilities?: CapabilityInfoCapability[] };
export type SeccompInfo = { profile_name?: string; unconfined?: boolean };
export type RLimitInfoRLimit = { type?: RLimitInfoRLimitType; hard?: number; soft?: number };
export type TTYInfoWindowSize = { rows: number; columns: number };
export type Port = {
  number: number;
  name?: string;
  protocol?: string;
  visibility?: DiscoveryInfoVisibility;
  labels?: Labels;
};
export type ImageAppc = { name: string; id?: string; labels?: Labels };
export type ImageDocker = { name: string; credential?: Credential; config?: Secret };
export type VolumeSourceDockerVolume = { driver?: string; name: string; driver_options?: Parameters };
export type VolumeSourceHostPath = { path: string; mount_propagation?: MountPropagation };
export type VolumeSourceSandboxPath = { type?: VolumeSourceSandboxPathType; path: string };
export type Secret = { type?: SecretType; reference?: SecretReference; value?: SecretValue };
export type VolumeSourceCSIVolume = {
  plugin_name: string;
  static_provisioning?: VolumeSourceCSIVolumeStaticProvisioning;
};
export type Credential = { principal: string; secret?: string };
export type Parameters = { parameter?: Parameter[] };
export type MountPropagation = { mode?: MountPropagationMode };
export type SecretReference = { name: string; key?: string };
export type SecretValue = { data: string };
export type VolumeSourceCSIVolumeStaticProvisioning = {
  volume_id: string;
  volume_capability: VolumeSourceCSIVolumeVolumeCapability;
  node_stage_secrets?: Record<string, Secret>;
  node_publish_secrets?: Record<string, Secret>;
  volume_context?: Record<string, string>;
};
export type VolumeSourceCSIVolumeVolumeCapability = {
  block?: VolumeSourceCSIVolumeVolumeCapabilityBlockVolume;
  mount?: VolumeSourceCSIVolumeVolumeCapabilityMountVolume;
  access_mode: VolumeSourceCSIVolumeVolumeCapabilityAccessMode;
};
export type VolumeSourceCSIVolumeVolumeCapabilityBlockVolume = Record<string, never>;
export type VolumeSourceCSIVolumeVolumeCapabilityMountVolume = { fs_type?: string; mount_flags?: string[] };
export type VolumeSourceCSIVolumeVolumeCapabilityAccessMode = {
  mode: VolumeSourceCSIVolumeVolumeCapabilityAccessModeMode;
};
export type V0SchedulerCall = {
  framework_id?: FrameworkID;
  type?: SchedulerCallType;
  subscribe?: V0SchedulerCallSubscribe;
};
export type V0SchedulerCallSubscribe = {
  framework_info: FrameworkInfo;
  force?: boolean;
  suppressed_roles?: string[];
  offer_constraints?: SchedulerOfferConstraints;
};
export type InternalRegisterFrameworkMessage = { framework: FrameworkInfo };
export type InternalReregisterFrameworkMessage = { framework: FrameworkInfo; failover: boolean };
export type InternalUnregisterFrameworkMessage = { framework_id: FrameworkID };
export type InternalDeactivateFrameworkMessage = { framework_id: FrameworkID };
export type InternalLaunchTasksMessage = {
  framework_id: FrameworkID;
  tasks: TaskInfo[];
  filters: Filters;
  offer_ids: OfferID[];
};
export type InternalReviveOffersMessage = { framework_id: FrameworkID; roles: string[] };
export type InternalKillTaskMessage = { framework_id: FrameworkID; task_id: TaskID; kill_policy?: KillPolicy };
export type InternalStatusUpdateAcknowledgementMessage = {
  agent_id: AgentID;
  framework_id: FrameworkID;
  task_id: TaskID;
  uuid: string;
};
export type InternalReconcileTasksMessage = { framework_id: FrameworkID; statuses: TaskStatus[] };
export type InternalFrameworkToExecutorMessage = {
  agent_id: AgentID;
  framework_id: FrameworkID;
  executor_id: ExecutorID;
  data: string;
};
export type InternalFrameworkRegisteredMessage = { framework_id: FrameworkID; master_info: MasterInfo };
export type InternalFrameworkReregisteredMessage = { framework_id: FrameworkID; master_info: MasterInfo };
export type InternalResourceOffersMessage = { offers: Offer[]; pids: string[] };
export type InternalRescindResourceOfferMessage = { offer_id: OfferID };
export type InternalStatusUpdateMessage = { update: InternalStatusUpdate; pid?: string };
export type InternalStatusUpdate = {
  framework_id: FrameworkID;
  executor_id?: ExecutorID;
  agent_id?: AgentID;
  status: TaskStatus;
  timestamp: number;
  uuid?: string;
};
export type InternalLostSlaveMessage = { agent_id: AgentID };
export type InternalExitedExecutorMessage = {
  agent_id: AgentID;
  framework_id: FrameworkID;
  executor_id: ExecutorID;
  status: number;
};
export type InternalExecutorToFrameworkMessage = {
  agent_id: AgentID;
  framework_id: FrameworkID;
  executor_id: ExecutorID;
  data: string;
};
export type InternalFrameworkErrorMessage = { message: string };
export type InternalRegisterExecutorMessage = { framework_id: FrameworkID; executor_id: ExecutorID };
export type InternalReregisterExecutorMessage = {
  executor_id: ExecutorID;
  framework_id: FrameworkID;
  tasks: TaskInfo[];
  updates: InternalStatusUpdate[];
};
export type InternalExecutorRegisteredMessage = {
  executor_info: ExecutorInfo;
  framework_id: FrameworkID;
  framework_info: FrameworkInfo;
  agent_id: AgentID;
  agent_info: AgentInfo;
};
export type InternalExecutorReregisteredMessage = { agent_id: AgentID; agent_info: AgentInfo };
export type InternalReconnectExecutorMessage = { agent_id: AgentID };
export type InternalRunTaskMessage = {
  framework_id?: FrameworkID;
  framework: FrameworkInfo;
  pid?: string;
  task: TaskInfo;
};
export type InternalShutdownExecutorMessage = { executor_id?: ExecutorID; framework_id?: FrameworkID };
export type ExecutorCall = {
  executor_id: ExecutorID;
  framework_id: FrameworkID;
  type?: ExecutorCallType;
  subscribe?: ExecutorCallSubscribe;
  update?: ExecutorCallUpdate;
  message?: ExecutorCallMessage;
};
export type ExecutorEvent =
  | { type: 'SUBSCRIBED'; subscribed: ExecutorEventSubscribed }
  | { type: 'LAUNCH'; launch: ExecutorEventLaunch }
  | { type: 'LAUNCH_GROUP'; launch_group: ExecutorEventLaunchGroup }
  | { type: 'KILL'; kill: ExecutorEventKill }
  | { type: 'ACKNOWLEDGED'; acknowledged: ExecutorEventAcknowledged }
  | { type: 'MESSAGE'; message: ExecutorEventMessage }
  | { type: 'ERROR'; error: ExecutorEventError }
  | { type: 'SHUTDOWN' }
  | { type: 'HEARTBEAT' };
export type AgentCall = {
  type?: AgentCallType;
  get_metrics?: AgentCallGetMetrics;
  list_files?: AgentCallListFiles;
  read_file?: AgentCallReadFile;
  get_containers?: AgentCallGetContainers;
  wait_nested_container?: AgentCallWaitNestedContainer;
  launch_nested_container_session?: AgentCallLaunchNestedContainerSession;
  attach_container_input?: AgentCallAttachContainerInput;
  attach_container_output?: AgentCallAttachContainerOutput;
  wait_container?: AgentCallWaitNestedContainer;
};
export type AgentProcessIO = { type?: AgentProcessIOType; data?: AgentProcessIOData; control?: AgentProcessIOControl };
export type MasterCall = {
  type?: MasterCallType;
  get_metrics?: MasterCallGetMetrics;
  list_files?: MasterCallListFiles;
  read_file?: MasterCallReadFile;
  deactivate_agent?: MasterCallDeactivateAgent;
  reactivate_agent?: MasterCallReactivateAgent;
  teardown?: MasterCallTeardown;
  mark_agent_gone?: MasterCallMarkAgentGone;
};
export type MasterEvent =
  | { type: 'SUBSCRIBED'; subscribed: MasterEventSubscribed }
  | { type: 'TASK_ADDED'; task_added: MasterEventTaskAdded }
  | { type: 'TASK_UPDATED'; task_updated: MasterEventTaskUpdated }
  | { type: 'AGENT_ADDED'; agent_added: MasterEventAgentAdded }
  | { type: 'AGENT_REMOVED'; agent_removed: MasterEventAgentRemoved }
  | { type: 'FRAMEWORK_ADDED'; framework_added: MasterEventFrameworkAdded }
  | { type: 'FRAMEWORK_UPDATED'; framework_updated: MasterEventFrameworkUpdated }
  | { type: 'FRAMEWORK_REMOVED'; framework_removed: MasterEventFrameworkRemoved }
  | { type: 'HEARTBEAT' };
export type ExecutorCallSubscribe = {
  unacknowledged_tasks?: TaskInfo[];
  unacknowledged_updates?: ExecutorCallUpdate[];
};
export type ExecutorCallUpdate = { status: TaskStatus };
export type ExecutorCallMessage = { data: string };
export type ExecutorEventSubscribed = {
  executor_info: ExecutorInfo;
  framework_info: FrameworkInfo;
  agent_info: AgentInfo;
  container_id?: ContainerID;
};
export type ExecutorEventAcknowledged = { task_id: TaskID; uuid: string };
export type ExecutorEventLaunch = { task: TaskInfo };
export type ExecutorEventLaunchGroup = { task_group: TaskGroupInfo };
export type ExecutorEventKill = { task_id: TaskID; kill_policy?: KillPolicy };
export type ExecutorEventMessage = { data: string };
export type ExecutorEventError = { message: string };
export type AgentCallGetMetrics = { timeout?: DurationInfo };
export type AgentCallListFiles = { path: string };
export type AgentCallReadFile = { path: string; offset: number; length?: number };
export type AgentCallGetContainers = { show_nested?: boolean; show_standalone?: boolean };
export type AgentCallWaitNestedContainer = { container_id: ContainerID };
export type AgentCallLaunchNestedContainerSession = {
  container_id: ContainerID;
  command?: CommandInfo;
  container?: ContainerInfo;
};
export type AgentCallAttachContainerInput = {
  type?: AgentCallAttachContainerInputType;
  container_id?: ContainerID;
  process_io?: AgentProcessIO;
};
export type AgentCallAttachContainerOutput = { container_id: ContainerID };
export type AgentProcessIOData = { type?: AgentProcessIODataType; data?: string };
export type AgentProcessIOControl = {
  type?: AgentProcessIOControlType;
  tty_info?: TTYInfo;
  heartbeat?: AgentProcessIOControlHeartbeat;
};
export type MasterCallGetMetrics = { timeout?: DurationInfo };
export type MasterCallListFiles = { path: string };
export type MasterCallReadFile = { path: string; offset: number; length?: number };
export type MasterCallDeactivateAgent = { agent_id: AgentID };
export type MasterCallReactivateAgent = { agent_id: AgentID };
export type MasterCallTeardown = { framework_id: FrameworkID };
export type MasterCallMarkAgentGone = { agent_id: AgentID };
export type MasterResponseGetState = {
  get_tasks?: MasterResponseGetTasks;
  get_executors?: MasterResponseGetExecutors;
  get_frameworks?: MasterResponseGetFrameworks;
  get_agents?: MasterResponseGetAgents;
};
export type MasterResponseGetAgents = { agents?: MasterResponseGetAgentsAgent[]; recovered_agents?: AgentInfo[] };
export type MasterResponseGetFrameworks = {
  frameworks?: MasterResponseGetFrameworksFramework[];
  completed_frameworks?: MasterResponseGetFrameworksFramework[];
};
export type MasterResponseGetExecutors = { executors?: MasterResponseGetExecutorsExecutor[] };
export type MasterResponseGetTasks = { tasks?: Task[]; unreachable_tasks?: Task[]; completed_tasks?: Task[] };
export type MasterEventSubscribed = { get_state?: MasterResponseGetState; heartbeat_interval_seconds?: number };
export type MasterEventTaskAdded = { task: Task };
export type MasterEventTaskUpdated = { framework_id: FrameworkID; status: TaskStatus; state: TaskState };
export type MasterEventAgentAdded = { agent: MasterResponseGetAgentsAgent };
export type MasterEventAgentRemoved = { agent_id: AgentID };
export type MasterEventFrameworkAdded = { framework: MasterResponseGetFrameworksFramework };
export type MasterEventFrameworkUpdated = { framework: MasterResponseGetFrameworksFramework };
export type MasterEventFrameworkRemoved = { framework_info: FrameworkInfo };
export type VersionInfo = {
  version: string;
  build_date?: string;
  build_time?: number;
  build_user?: string;
  git_sha?: string;
  git_branch?: string;
  git_tag?: string;
};
export type Task = {
  name: string;
  task_id: TaskID;
  framework_id: FrameworkID;
  executor_id?: ExecutorID;
  agent_id: AgentID;
  state: TaskState;
  resources?: Resource[];
  statuses?: TaskStatus[];
  status_update_state?: TaskState;
  status_update_uuid?: string;
  labels?: Labels;
  discovery?: DiscoveryInfo;
  container?: ContainerInfo;
  health_check?: HealthCheck;
  kill_policy?: KillPolicy;
  user?: string;
  limits?: Record<string, ValueScalar>;
};
export type AgentProcessIOControlHeartbeat = { interval?: DurationInfo };
export type MasterResponseGetAgentsAgent = {
  agent_info: AgentInfo;
  active: boolean;
  deactivated?: boolean;
  version: string;
  pid?: string;
  registered_time?: TimeInfo;
  reregistered_time?: TimeInfo;
  total_resources?: Resource[];
  allocated_resources?: Resource[];
  offered_resources?: Resource[];
  capabilities?: AgentInfoCapability[];
};
export type MasterResponseGetFrameworksFramework = {
  framework_info: FrameworkInfo;
  active: boolean;
  connected: boolean;
  recovered: boolean;
  registered_time?: TimeInfo;
  reregistered_time?: TimeInfo;
  unregistered_time?: TimeInfo;
  offers?: Offer[];
  allocated_resources?: Resource[];
  offered_resources?: Resource[];
  offer_constraints?: SchedulerOfferConstraints;
};
export type MasterResponseGetExecutorsExecutor = { executor_info: ExecutorInfo; agent_id: AgentID };
export type AgentInfoCapability = { type?: AgentInfoCapabilityType };
export type SchedulerCallType =
  | 'UNKNOWN'
  | 'SUBSCRIBE'
  | 'TEARDOWN'
  | 'ACCEPT'
  | 'DECLINE'
  | 'ACCEPT_INVERSE_OFFERS'
  | 'DECLINE_INVERSE_OFFERS'
  | 'REVIVE'
  | 'KILL'
  | 'SHUTDOWN'
  | 'ACKNOWLEDGE'
  | 'ACKNOWLEDGE_OPERATION_STATUS'
  | 'RECONCILE'
  | 'RECONCILE_OPERATIONS'
  | 'MESSAGE'
  | 'REQUEST'
  | 'SUPPRESS'
  | 'UPDATE_FRAMEWORK';
export type OfferOperationType =
  | 'UNKNOWN'
  | 'LAUNCH'
  | 'LAUNCH_GROUP'
  | 'RESERVE'
  | 'UNRESERVE'
  | 'CREATE'
  | 'DESTROY'
  | 'GROW_VOLUME'
  | 'SHRINK_VOLUME'
  | 'CREATE_DISK'
  | 'DESTROY_DISK';
export type TaskState =
  | 'TASK_STAGING'
  | 'TASK_STARTING'
  | 'TASK_RUNNING'
  | 'TASK_KILLING'
  | 'TASK_FINISHED'
  | 'TASK_FAILED'
  | 'TASK_KILLED'
  | 'TASK_ERROR'
  | 'TASK_LOST'
  | 'TASK_DROPPED'
  | 'TASK_UNREACHABLE'
  | 'TASK_GONE'
  | 'TASK_GONE_BY_OPERATOR'
  | 'TASK_UNKNOWN';
export type TaskStatusSource = 'SOURCE_MASTER' | 'SOURCE_AGENT' | 'SOURCE_EXECUTOR';
export type TaskStatusReason =
  | 'REASON_COMMAND_EXECUTOR_FAILED'
  | 'REASON_CONTAINER_LAUNCH_FAILED'
  | 'REASON_CONTAINER_LIMITATION'
  | 'REASON_CONTAINER_LIMITATION_DISK'
  | 'REASON_CONTAINER_LIMITATION_MEMORY'
  | 'REASON_CONTAINER_PREEMPTED'
  | 'REASON_CONTAINER_UPDATE_FAILED'
  | 'REASON_MAX_COMPLETION_TIME_REACHED'
  | 'REASON_EXECUTOR_REGISTRATION_TIMEOUT'
  | 'REASON_EXECUTOR_REREGISTRATION_TIMEOUT'
  | 'REASON_EXECUTOR_TERMINATED'
  | 'REASON_EXECUTOR_UNREGISTERED'
  | 'REASON_FRAMEWORK_REMOVED'
  | 'REASON_GC_ERROR'
  | 'REASON_INVALID_FRAMEWORKID'
  | 'REASON_INVALID_OFFERS'
  | 'REASON_IO_SWITCHBOARD_EXITED'
  | 'REASON_MASTER_DISCONNECTED'
  | 'REASON_RECONCILIATION'
  | 'REASON_RESOURCES_UNKNOWN'
  | 'REASON_AGENT_DISCONNECTED'
  | 'REASON_AGENT_DRAINING'
  | 'REASON_AGENT_REMOVED'
  | 'REASON_AGENT_REMOVED_BY_OPERATOR'
  | 'REASON_AGENT_REREGISTERED'
  | 'REASON_AGENT_RESTARTED'
  | 'REASON_AGENT_UNKNOWN'
  | 'REASON_TASK_KILLED_DURING_LAUNCH'
  | 'REASON_TASK_CHECK_STATUS_UPDATED'
  | 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED'
  | 'REASON_TASK_GROUP_INVALID'
  | 'REASON_TASK_GROUP_UNAUTHORIZED'
  | 'REASON_TASK_INVALID'
  | 'REASON_TASK_UNAUTHORIZED'
  | 'REASON_TASK_UNKNOWN';
export type OperationState =
  | 'OPERATION_UNSUPPORTED'
  | 'OPERATION_PENDING'
  | 'OPERATION_FINISHED'
  | 'OPERATION_FAILED'
  | 'OPERATION_ERROR'
  | 'OPERATION_DROPPED'
  | 'OPERATION_UNREACHABLE'
  | 'OPERATION_GONE_BY_OPERATOR'
  | 'OPERATION_RECOVERING'
  | 'OPERATION_UNKNOWN';
export type FrameworkInfoCapabilityType =
  | 'UNKNOWN'
  | 'REVOCABLE_RESOURCES'
  | 'TASK_KILLING_STATE'
  | 'GPU_RESOURCES'
  | 'SHARED_RESOURCES'
  | 'PARTITION_AWARE'
  | 'MULTI_ROLE'
  | 'RESERVATION_REFINEMENT'
  | 'REGION_AWARE';
export type ResourceDiskInfoSourceType = 'UNKNOWN' | 'PATH' | 'MOUNT' | 'BLOCK' | 'RAW';
export type MasterInfoCapabilityType = 'UNKNOWN' | 'AGENT_UPDATE' | 'AGENT_DRAINING' | 'QUOTA_V2';
export type ValueType = 'SCALAR' | 'RANGES' | 'SET' | 'TEXT';
export type CheckInfoType = 'UNKNOWN' | 'COMMAND' | 'HTTP' | 'TCP';
export type ExecutorInfoType = 'UNKNOWN' | 'DEFAULT' | 'CUSTOM';
export type ResourceReservationInfoType = 'UNKNOWN' | 'STATIC' | 'DYNAMIC';
export type ContainerInfoType = 'DOCKER' | 'MESOS';
export type HealthCheckType = 'UNKNOWN' | 'COMMAND' | 'HTTP' | 'TCP';
export type DiscoveryInfoVisibility = 'FRAMEWORK' | 'CLUSTER' | 'EXTERNAL';
export type VolumeMode = 'RW' | 'RO';
export type NetworkInfoProtocol = 'IPv4' | 'IPv6';
export type SchedulerAttributeConstraintSelectorPseudoattributeType = 'UNKNOWN' | 'HOSTNAME' | 'REGION' | 'ZONE';
export type ContainerInfoDockerInfoNetwork = 'HOST' | 'BRIDGE' | 'NONE' | 'USER';
export type LinuxInfoIpcMode = 'UNKNOWN' | 'PRIVATE' | 'SHARE_PARENT';
export type ImageType = 'APPC' | 'DOCKER';
export type VolumeSourceType = 'UNKNOWN' | 'DOCKER_VOLUME' | 'HOST_PATH' | 'SANDBOX_PATH' | 'SECRET' | 'CSI_VOLUME';
export type EnvironmentVariableType = 'UNKNOWN' | 'VALUE' | 'SECRET';
export type CapabilityInfoCapability =
  | 'UNKNOWN'
  | 'CHOWN'
  | 'DAC_OVERRIDE'
  | 'DAC_READ_SEARCH'
  | 'FOWNER'
  | 'FSETID'
  | 'KILL'
  | 'SETGID'
  | 'SETUID'
  | 'SETPCAP'
  | 'LINUX_IMMUTABLE'
  | 'NET_BIND_SERVICE'
  | 'NET_BROADCAST'
  | 'NET_ADMIN'
  | 'NET_RAW'
  | 'IPC_LOCK'
  | 'IPC_OWNER'
  | 'SYS_MODULE'
  | 'SYS_RAWIO'
  | 'SYS_CHROOT'
  | 'SYS_PTRACE'
  | 'SYS_PACCT'
  | 'SYS_ADMIN'
  | 'SYS_BOOT'
  | 'SYS_NICE'
  | 'SYS_RESOURCE'
  | 'SYS_TIME'
  | 'SYS_TTY_CONFIG'
  | 'MKNOD'
  | 'LEASE'
  | 'AUDIT_WRITE'
  | 'AUDIT_CONTROL'
  | 'SETFCAP'
  | 'MAC_OVERRIDE'
  | 'MAC_ADMIN'
  | 'SYSLOG'
  | 'WAKE_ALARM'
  | 'BLOCK_SUSPEND'
  | 'AUDIT_READ'
  | 'PERFMON'
  | 'BPF'
  | 'CHECKPOINT_RESTORE';
export type RLimitInfoRLimitType =
  | 'UNKNOWN'
  | 'RLMT_AS'
  | 'RLMT_CORE'
  | 'RLMT_CPU'
  | 'RLMT_DATA'
  | 'RLMT_FSIZE'
  | 'RLMT_LOCKS'
  | 'RLMT_MEMLOCK'
  | 'RLMT_MSGQUEUE'
  | 'RLMT_NICE'
  | 'RLMT_NOFILE'
  | 'RLMT_NPROC'
  | 'RLMT_RSS'
  | 'RLMT_RTPRIO'
  | 'RLMT_RTTIME'
  | 'RLMT_SIGPENDING'
  | 'RLMT_STACK';
export type VolumeSourceSandboxPathType = 'UNKNOWN' | 'SELF' | 'PARENT';
export type SecretType = 'UNKNOWN' | 'REFERENCE' | 'VALUE';
export type MountPropagationMode = 'UNKNOWN' | 'HOST_TO_CONTAINER' | 'BIDIRECTIONAL';
export type VolumeSourceCSIVolumeVolumeCapabilityAccessModeMode =
  | 'UNKNOWN'
  | 'SINGLE_NODE_WRITER'
  | 'SINGLE_NODE_READER_ONLY'
  | 'MULTI_NODE_READER_ONLY'
  | 'MULTI_NODE_SINGLE_WRITER'
  | 'MULTI_NODE_MULTI_WRITER';
export type ExecutorCallType = 'UNKNOWN' | 'SUBSCRIBE' | 'UPDATE' | 'MESSAGE' | 'HEARTBEAT';
export type AgentCallType =
  | 'UNKNOWN'
  | 'GET_HEALTH'
  | 'GET_FLAGS'
  | 'GET_VERSION'
  | 'GET_METRICS'
  | 'GET_LOGGING_LEVEL'
  | 'SET_LOGGING_LEVEL'
  | 'LIST_FILES'
  | 'READ_FILE'
  | 'GET_STATE'
  | 'GET_CONTAINERS'
  | 'GET_FRAMEWORKS'
  | 'GET_EXECUTORS'
  | 'GET_OPERATIONS'
  | 'GET_TASKS'
  | 'GET_AGENT'
  | 'GET_RESOURCE_PROVIDERS'
  | 'LAUNCH_NESTED_CONTAINER'
  | 'WAIT_NESTED_CONTAINER'
  | 'KILL_NESTED_CONTAINER'
  | 'REMOVE_NESTED_CONTAINER'
  | 'LAUNCH_NESTED_CONTAINER_SESSION'
  | 'ATTACH_CONTAINER_INPUT'
  | 'ATTACH_CONTAINER_OUTPUT'
  | 'LAUNCH_CONTAINER'
  | 'WAIT_CONTAINER'
  | 'KILL_CONTAINER'
  | 'REMOVE_CONTAINER'
  | 'ADD_RESOURCE_PROVIDER_CONFIG'
  | 'UPDATE_RESOURCE_PROVIDER_CONFIG'
  | 'REMOVE_RESOURCE_PROVIDER_CONFIG'
  | 'MARK_RESOURCE_PROVIDER_GONE'
  | 'PRUNE_IMAGES';
export type AgentProcessIOType = 'UNKNOWN' | 'DATA' | 'CONTROL';
export type MasterCallType =
  | 'UNKNOWN'
  | 'GET_HEALTH'
  | 'GET_FLAGS'
  | 'GET_VERSION'
  | 'GET_METRICS'
  | 'GET_LOGGING_LEVEL'
  | 'SET_LOGGING_LEVEL'
  | 'LIST_FILES'
  | 'READ_FILE'
  | 'GET_STATE'
  | 'GET_AGENTS'
  | 'GET_FRAMEWORKS'
  | 'GET_EXECUTORS'
  | 'GET_OPERATIONS'
  | 'GET_TASKS'
  | 'GET_ROLES'
  | 'GET_WEIGHTS'
  | 'UPDATE_WEIGHTS'
  | 'GET_MASTER'
  | 'SUBSCRIBE'
  | 'RESERVE_RESOURCES'
  | 'UNRESERVE_RESOURCES'
  | 'CREATE_VOLUMES'
  | 'DESTROY_VOLUMES'
  | 'GROW_VOLUME'
  | 'SHRINK_VOLUME'
  | 'GET_MAINTENANCE_STATUS'
  | 'GET_MAINTENANCE_SCHEDULE'
  | 'UPDATE_MAINTENANCE_SCHEDULE'
  | 'START_MAINTENANCE'
  | 'STOP_MAINTENANCE'
  | 'DRAIN_AGENT'
  | 'DEACTIVATE_AGENT'
  | 'REACTIVATE_AGENT'
  | 'GET_QUOTA'
  | 'UPDATE_QUOTA'
  | 'SET_QUOTA'
  | 'REMOVE_QUOTA'
  | 'TEARDOWN'
  | 'MARK_AGENT_GONE';
export type AgentCallAttachContainerInputType = 'UNKNOWN' | 'CONTAINER_ID' | 'PROCESS_IO';
export type AgentProcessIODataType = 'UNKNOWN' | 'STDIN' | 'STDOUT' | 'STDERR';
export type AgentProcessIOControlType = 'UNKNOWN' | 'TTY_INFO' | 'HEARTBEAT';
export type AgentInfoCapabilityType =
  | 'UNKNOWN'
  | 'MULTI_ROLE'
  | 'HIERARCHICAL_ROLE'
  | 'RESERVATION_REFINEMENT'
  | 'RESOURCE_PROVIDER'
  | 'RESIZE_VOLUME'
  | 'AGENT_OPERATION_FEEDBACK'
  | 'AGENT_DRAINING'
  | 'TASK_RESOURCE_LIMITS';
