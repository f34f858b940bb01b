id: cassandra
cmd: |
  set -e
  mkdir -p data/db logs
  cat > cassandra.yaml <<END
  cluster_name: devcluster
  partitioner: org.apache.cassandra.dht.Murmur3Partitioner
  endpoint_snitch: SimpleSnitch
  seed_provider: [{ class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{ seeds: "$HOST" }] }]
  listen_address: $HOST
  storage_port: $(({{options.port}} + 10000))
  rpc_address: $HOST
  native_transport_port: {{options.port}}
  data_file_directories: [$PWD/data/db]
  commitlog_directory: $PWD/data/commitlog
  hints_directory: $PWD/data/hints
  saved_caches_directory: $PWD/data/saved_caches
  commitlog_sync: periodic
  commitlog_sync_period: 10s
  END
  export CASSANDRA_LOG_DIR="$PWD/logs" MAX_HEAP_SIZE=$(({{options.mem}} * 2 / 5))M HEAP_NEWSIZE=100M
  exec {{programs.cassandra}} -f -R "-Dcassandra.config=file://$PWD/cassandra.yaml" -Dcassandra.jmx.local.port=$PORT0
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
portDefinitions: [{ name: jmx, port: 7199 }]
container:
  type: MESOS
  volumes: [{ containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }]
healthChecks:
  - { protocol: TCP, port: "{{options.port}}", intervalSeconds: 2, gracePeriodSeconds: 300 }
  # Strict mode needs a check that Mesos runs. On its own, that one could reach your own server at 127.0.0.1.
  - { protocol: MESOS_TCP, port: "{{options.port}}", delaySeconds: 0, intervalSeconds: 2, gracePeriodSeconds: 300 }
