id: minio
args: [server, /data, --address, ":{{options.port}}", --console-address, ":9001"]
env: { MINIO_ROOT_USER: minio, MINIO_ROOT_PASSWORD: "{{options.password}}" }
cpus: 0.2
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker: { image: "{{options.image}}:{{options.version}}" }
  portMappings:
    - { name: console, containerPort: 9001, hostPort: 0 }
    - { name: s3, containerPort: "{{options.port}}", hostPort: 0 }
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    - { containerPath: /data, hostPath: data, mode: RW }
healthChecks:
  - { protocol: HTTP, path: /minio/health/ready, portIndex: 1, intervalSeconds: 2, gracePeriodSeconds: 300 }
  # The upstream Marathon needs a check that Mesos runs to finish an upgrade. MESOS_HTTP would need curl on the agent.
  - { protocol: MESOS_TCP, portIndex: 1, delaySeconds: 1, intervalSeconds: 2, gracePeriodSeconds: 300 }
# That Marathon would end a deployment as soon as the port is open.
readinessChecks: [{ name: ready, portName: s3, path: /minio/health/ready, intervalSeconds: 4, timeoutSeconds: 3 }]
