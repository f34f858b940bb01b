id: rabbitmq
cmd: |
  set -e
  export HOME="$PWD/data" RABBITMQ_NODENAME="rabbit@$HOST" RABBITMQ_USE_LONGNAME=true RABBITMQ_MNESIA_BASE="$PWD/data"
  export RABBITMQ_NODE_IP_ADDRESS="$HOST" RABBITMQ_NODE_PORT={{options.port}} RABBITMQ_DIST_PORT=$PORT1 RABBITMQ_LOGS=-
  export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-kernel inet_dist_use_interface {$(echo "$HOST" | tr . ,)}"
  export RABBITMQ_CONFIG_FILE="$PWD/rabbitmq.conf" RABBITMQ_ENABLED_PLUGINS_FILE="$PWD/plugins"
  printf 'management.tcp.ip = %s\nmanagement.tcp.port = %s\n' "$HOST" "$PORT0" > rabbitmq.conf
  echo '[rabbitmq_management].' > plugins
  # Erlang would start this as a daemon, which stays behind.
  export ERL_EPMD_ADDRESS="$HOST" ERL_EPMD_PORT=$PORT2
  {{programs.epmd}} &
  exec {{programs.rabbitmq-server}}
env: { RABBITMQ_DEFAULT_USER: rabbitmq, RABBITMQ_DEFAULT_PASS: "{{options.password}}" }
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
portDefinitions: [{ name: http, port: 15672 }, { name: nodes, port: 25672 }, { name: epmd, port: 4369 }]
container:
  type: MESOS
  volumes: [{ containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }]
healthChecks:
  - { protocol: TCP, port: "{{options.port}}", intervalSeconds: 2, gracePeriodSeconds: 300 }
  # Strict mode needs a check that Mesos runs. On its own, that one could reach your own server at 127.0.0.1.
  - { protocol: MESOS_TCP, port: "{{options.port}}", delaySeconds: 0, intervalSeconds: 2, gracePeriodSeconds: 300 }
