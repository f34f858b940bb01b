id: mongodb
cmd: |
  set -e
  {{#unless options.password}}mkdir -p data/db; {{/unless}}if [ ! -d data/db ]; then
    # Without users it lets clients of this machine do nothing but make one, and nobody has to know this port.
    port=$(({{options.port}} + 10000))
    rm -rf data/new
    mkdir data/new
    {{programs.mongod}} --auth --dbpath data/new --bind_ip "$HOST" --port $port --nounixsocket &
    until HOME=$PWD {{programs.mongosh}} --quiet "mongodb://$HOST:$port/admin" \
      --eval 'db.createUser({ user: "root", pwd: process.env.PASSWORD, roles: ["root"] })'; do kill -0 $!; sleep 1; done
    kill $!
    wait $!
    mv data/new data/db
  fi
  exec {{programs.mongod}} {{#if options.password}}--auth {{/if}}--dbpath data/db --bind_ip "$HOST" --port {{options.port}} --nounixsocket \
    --wiredTigerCacheSizeGB 0.25
env: { PASSWORD: "{{options.password}}" }
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
portDefinitions: []
container:
  type: MESOS
  volumes: [{ containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }]
healthChecks:
  - { protocol: TCP, port: "{{options.port}}", intervalSeconds: 2, gracePeriodSeconds: 300 }
  # Strict mode needs a check that Mesos runs. On its own, that one could reach your own server at 127.0.0.1.
  - { protocol: MESOS_TCP, port: "{{options.port}}", delaySeconds: 0, intervalSeconds: 2, gracePeriodSeconds: 300 }
