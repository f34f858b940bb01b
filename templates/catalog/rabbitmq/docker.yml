id: rabbitmq
args: [rabbitmq-server]
env:
  # The data belongs to this name, and the container's own changes.
  RABBITMQ_NODENAME: rabbit@localhost
  RABBITMQ_NODE_PORT: "{{options.port}}"
  RABBITMQ_DEFAULT_USER: rabbitmq
  RABBITMQ_DEFAULT_PASS: "{{options.password}}"
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker: { image: "rabbitmq:{{options.version}}-management" }
  portMappings:
    - { name: http, containerPort: 15672, hostPort: 0 }
    - { name: amqp, containerPort: "{{options.port}}", hostPort: 0 }
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    - { containerPath: /var/lib/rabbitmq, hostPath: data, mode: RW }
healthChecks: [{ protocol: MESOS_TCP, portIndex: 1, delaySeconds: 1, intervalSeconds: 2, gracePeriodSeconds: 300 }]
