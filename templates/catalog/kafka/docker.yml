id: kafka
cmd: |
  # Clients go on at the address that they are told, and which that is depends on where they are.
  export KAFKA_LISTENERS=CLUSTER://:{{options.port}},OUTSIDE://:19093,CONTROLLER://:19092
  export KAFKA_ADVERTISED_LISTENERS=CLUSTER://{{host}}:{{options.port}},OUTSIDE://{{cluster.tasksAt}}:$PORT0
  export KAFKA_HEAP_OPTS="-Xms64m -Xmx$(({{options.mem}} / 2))m"
  exec /etc/kafka/docker/run
env:
  CLUSTER_ID: devclusterAAAAAAAAAAAAA
  KAFKA_NODE_ID: "1"
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:19092
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: CLUSTER
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CLUSTER:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_LOG_DIRS: /var/lib/kafka/data/log
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1"
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1"
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1"
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0"
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker:
    image: apache/kafka:{{options.version}}
    # The volume is root's.
    parameters: [{ key: user, value: root }]
  portMappings:
    - { name: outside, containerPort: 19093, hostPort: 0 }
    - { name: kafka, containerPort: "{{options.port}}", hostPort: 0 }
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    - { containerPath: /var/lib/kafka/data, hostPath: data, mode: RW }
healthChecks: [{ protocol: MESOS_TCP, portIndex: 1, delaySeconds: 1, intervalSeconds: 2, gracePeriodSeconds: 180 }]
