id: mariadb
cmd: |
  set -e
  if [ ! -d data/db ]; then
    rm -rf data/new
    {{programs.mariadb-install-db}} --no-defaults --datadir="$PWD/data/new" --auth-root-authentication-method=normal --skip-test-db
    mv data/new data/db
  fi
  # Read at every start, so a new password counts.
  quoted=$(printf %s "$PASSWORD" | sed "s/[\\\\']/\\\\&/g")
  cat > data/init.sql <<END
  CREATE DATABASE IF NOT EXISTS \`{{options.database}}\`;
  CREATE USER IF NOT EXISTS root@'%';
  ALTER USER root@'%' IDENTIFIED BY '$quoted', root@localhost IDENTIFIED BY '$quoted';
  GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
  DROP USER IF EXISTS root@'127.0.0.1', root@'::1';
  END
  exec {{programs.mariadbd}} --no-defaults --user="$(id -un)" --datadir="$PWD/data/db" --init-file="$PWD/data/init.sql" \
    --bind-address="$HOST" --port={{options.port}} --socket=mysql.sock --skip-name-resolve \
    --character-set-server=utf8mb4 --log-warnings=1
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
