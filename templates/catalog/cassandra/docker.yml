id: cassandra
cmd: |
  export MAX_HEAP_SIZE=$(({{options.mem}} * 2 / 5))M HEAP_NEWSIZE=100M
  exec docker-entrypoint.sh cassandra -f -Dcassandra.native_transport_port={{options.port}}
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker: { image: "cassandra:{{options.version}}" }
  portMappings: [{ name: cql, containerPort: "{{options.port}}", hostPort: 0 }]
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    - { containerPath: /var/lib/cassandra, hostPath: data, mode: RW }
healthChecks: [{ protocol: MESOS_TCP, portIndex: 0, delaySeconds: 1, intervalSeconds: 2, gracePeriodSeconds: 300 }]
