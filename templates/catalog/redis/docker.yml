id: redis
# The password goes through stdin, since every user of the machine can read a program's arguments, also in a container.
# The image's entrypoint drops root's rights. Without a password, the protected mode would refuse other hosts.
args:
  - sh
  - -ec
  - |
    quoted=$(printf %s "$REDISCLI_AUTH" | sed 's/[\\"]/\\&/g')
    exec docker-entrypoint.sh redis-server - --port {{options.port}} --appendonly yes{{#unless options.password}} --protected-mode no{{/unless}} <<END
    {{#if options.password}}requirepass "$quoted"{{/if}}
    END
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
