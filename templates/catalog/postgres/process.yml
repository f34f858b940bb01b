id: postgres
cmd: |
  set -e
  # It refuses to run as root, and as a user without a name, such as CI often has: in a namespace of its own it is nobody.
  if [ "$(id -u)" = 0 ] || ! id -un > /dev/null 2>&1; then as='unshare --user --map-user=65534 --map-group=65534'; fi
  # Containers refuse such namespaces by default. There it runs as that user, with root's access to files.
  if [ "$(id -u)" = 0 ] && ! { [ -O data ] && $as true 2> /dev/null; }; then
    chown -R 65534:65534 data/
    as='setpriv --reuid=65534 --regid=65534 --clear-groups --securebits=+no_setuid_fixup'
    as="$as --inh-caps=+dac_override --ambient-caps=+dac_override"
  fi
  if [ ! -d data/db ]; then
    rm -rf data/new
    printf %s "$PASSWORD" > password
    $as '{{programs.initdb}}' -D data/new -U postgres -A scram-sha-256 --pwfile=password -E UTF8 --locale=C
    rm password
    echo "CREATE DATABASE \"$DATABASE\"" | $as '{{programs.postgres}}' --single -D data/new postgres
    mv data/new data/db
  fi
  exec $as '{{programs.postgres}}' -D data/db -h "$HOST" -p {{options.port}} -k ''
# Without a locale, macOS starts a thread to find one, and PostgreSQL refuses to run with that.
env:
  LC_ALL: C
  PASSWORD: "{{options.password}}"
  DATABASE: "{{options.database}}"
  # This is the health check. Messages quote a check's command, which is therefore kept short.
  ACCEPTS_CLIENTS: >-
    PATH=$(dirname '{{programs.postgres}}'):$PATH;
    command -v pg_isready > /dev/null || exec node -e 'net.connect({{options.port}}, process.env.HOST, process.exit)';
    pg_isready -U postgres -h "$HOST" -p {{options.port}}
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
portDefinitions: []
container:
  type: MESOS
  volumes: [{ containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }]
healthChecks:
  # The port is open while it recovers, and refuses clients. Without the client, only the port counts.
  - protocol: COMMAND
    command: { value: 'eval "$ACCEPTS_CLIENTS"' }
    intervalSeconds: 2
    gracePeriodSeconds: 120
    # A restart would only begin a long recovery again.
    maxConsecutiveFailures: 900
