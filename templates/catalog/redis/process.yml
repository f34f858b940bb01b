id: redis
# The password goes through stdin, since every user of the machine can read a program's arguments.
cmd: |
  exec '{{programs.redis-server}}' - --bind "$HOST" --port {{options.port}} --dir data --appendonly yes{{#unless options.password}} --protected-mode no{{/unless}} <<END
  requirepass "$(printf %s "$PASSWORD" | sed 's/[\\"]/\\&/g')"
  END
env:
  PASSWORD: "{{options.password}}"
  # This is the health check. Messages quote a check's command, which is therefore kept short.
  ACCEPTS_CLIENTS: >-
    PATH=$(dirname '{{programs.redis-server}}'):$PATH;
    command -v redis-cli > /dev/null || exec node -e 'net.connect({{options.port}}, process.env.HOST, process.exit)';
    {{#if options.password}}REDISCLI_AUTH=$PASSWORD {{/if}}redis-cli -h "$HOST" -p {{options.port}} ping | grep -E 'PONG|NOAUTH'
cpus: 0.2
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
portDefinitions: []
container:
  type: MESOS
  volumes: [{ containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }]
healthChecks:
  # The port is open while it loads its data, and refuses commands. Without the client, only the port counts.
  - protocol: COMMAND
    command: { value: 'eval "$ACCEPTS_CLIENTS"' }
    intervalSeconds: 2
    gracePeriodSeconds: 60
    # A restart would only begin a long recovery again.
    maxConsecutiveFailures: 900
