id: redis
args:
  - redis-server
  - --port
  - "{{options.port}}"
  # Without a password, the protected mode would refuse other hosts.
  - "{{#if options.password}}--requirepass{{else}}--protected-mode{{/if}}"
  - "{{#if options.password}}{{options.password}}{{else}}no{{/if}}"
  - --appendonly
  - "yes"
env: { REDISCLI_AUTH: "{{options.password}}" }
cpus: 0.2
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker: { image: "redis:{{options.version}}" }
  portMappings: [{ name: redis, containerPort: "{{options.port}}", hostPort: 0 }]
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    - { containerPath: /data, hostPath: data, mode: RW }
healthChecks:
  - protocol: COMMAND
    command: { value: "redis-cli -p {{options.port}} ping | grep -q PONG" }
    intervalSeconds: 2
    gracePeriodSeconds: 60
    delaySeconds: 1
