id: mongodb
args: [mongod, --port, "{{options.port}}", --wiredTigerCacheSizeGB, "0.25"]
env:
  MONGO_INITDB_ROOT_USERNAME: "{{#if options.password}}root{{/if}}"
  MONGO_INITDB_ROOT_PASSWORD: "{{options.password}}"
  # What the image has here makes it refuse to run on Linux 6.19 and newer.
  GLIBC_TUNABLES: glibc.pthread.rseq=1
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker: { image: "mongo:{{options.version}}" }
  portMappings: [{ name: mongodb, containerPort: "{{options.port}}", hostPort: 0 }]
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    - { containerPath: /data/db, hostPath: data, mode: RW }
healthChecks: [{ protocol: MESOS_TCP, portIndex: 0, delaySeconds: 1, intervalSeconds: 2, gracePeriodSeconds: 300 }]
