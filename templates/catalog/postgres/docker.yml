id: postgres
args: [postgres, -p, "{{options.port}}"]
env: { POSTGRES_PASSWORD: "{{options.password}}", POSTGRES_DB: "{{options.database}}", PGDATA: /pgdata }
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker:
    image: "postgres:{{options.version}}"
    # After SIGTERM it would wait for its clients to leave, until it is killed.
    parameters: [{ key: stop-signal, value: SIGINT }]
  portMappings: [{ name: postgres, containerPort: "{{options.port}}", hostPort: 0 }]
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    # Not the image's own folder: version 18 has another one, and refuses a mount at that of 17.
    - { containerPath: /pgdata, hostPath: data, mode: RW }
healthChecks:
  - protocol: COMMAND
    command: { value: "pg_isready -U postgres -h 127.0.0.1 -p {{options.port}}" }
    intervalSeconds: 2
    gracePeriodSeconds: 120
    delaySeconds: 1
