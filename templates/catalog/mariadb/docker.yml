id: mariadb
args: [mariadbd, --port, "{{options.port}}", --log-warnings=1]
env: { MARIADB_ROOT_PASSWORD: "{{options.password}}", MARIADB_DATABASE: "{{options.database}}" }
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker: { image: "mariadb:{{options.version}}" }
  portMappings: [{ name: mysql, containerPort: "{{options.port}}", hostPort: 0 }]
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    - { containerPath: /var/lib/mysql, hostPath: data, mode: RW }
healthChecks: [{ protocol: MESOS_TCP, portIndex: 0, delaySeconds: 1, intervalSeconds: 2, gracePeriodSeconds: 300 }]
