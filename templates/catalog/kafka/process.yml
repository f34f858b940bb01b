id: kafka
cmd: |
  set -e
  cat > server.properties <<END
  process.roles=broker,controller
  node.id=1
  controller.quorum.voters=1@$HOST:$(({{options.port}} + 10000))
  listeners=PLAINTEXT://$HOST:{{options.port}},CONTROLLER://$HOST:$(({{options.port}} + 10000))
  controller.listener.names=CONTROLLER
  listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
  log.dirs=$PWD/data/log
  offsets.topic.replication.factor=1
  transaction.state.log.replication.factor=1
  transaction.state.log.min.isr=1
  group.initial.rebalance.delay.ms=0
  END
  export LOG_DIR="$PWD/logs" KAFKA_HEAP_OPTS="-Xms64m -Xmx$(({{options.mem}} / 2))m"
  '{{programs.kafka-storage}}' format --ignore-formatted --cluster-id devclusterAAAAAAAAAAAAA --config server.properties
  exec '{{programs.kafka-server-start}}' server.properties
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
portDefinitions: []
container:
  type: MESOS
  volumes: [{ containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }]
healthChecks:
  - { protocol: TCP, port: "{{options.port}}", intervalSeconds: 2, gracePeriodSeconds: 180 }
  # Strict mode needs a check that Mesos runs. On its own, that one could reach your own server at 127.0.0.1.
  - { protocol: MESOS_TCP, port: "{{options.port}}", delaySeconds: 0, intervalSeconds: 2, gracePeriodSeconds: 180 }
