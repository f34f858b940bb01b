id: minio
cmd: |
  # It takes no symbolic link, which the volume itself is here.
  mkdir -p data/objects
  exec {{programs.minio}} server data/objects --address "$HOST:{{options.port}}" --console-address "$HOST:$PORT0"
env: { MINIO_ROOT_USER: minio, MINIO_ROOT_PASSWORD: "{{options.password}}" }
cpus: 0.2
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
portDefinitions: [{ name: console, port: 9001 }]
container:
  type: MESOS
  volumes: [{ containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }]
healthChecks:
  - { protocol: HTTP, path: /minio/health/ready, port: "{{options.port}}", intervalSeconds: 2, gracePeriodSeconds: 300 }
  # Strict mode needs a check that Mesos runs. On its own, that one could reach your own server at 127.0.0.1.
  - { protocol: MESOS_TCP, port: "{{options.port}}", delaySeconds: 0, intervalSeconds: 2, gracePeriodSeconds: 300 }
