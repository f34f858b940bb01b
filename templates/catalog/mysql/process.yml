id: mysql
cmd: |
  set -e
  case $({{programs.mysqld}} --version) in
    *MariaDB*) echo 'This mysqld is that of MariaDB, which has an entry of its own: devcluster catalog add mariadb' >&2; exit 1 ;;
  esac
  if [ ! -d data/db ]; then
    rm -rf data/new
    {{programs.mysqld}} --no-defaults --user="$(id -un)" --datadir="$PWD/data/new" --initialize-insecure
    mv data/new data/db
  fi
  # Read at every start, so a new password counts.
  quoted=$(printf %s "$PASSWORD" | sed "s/[\\\\']/\\\\&/g")
  cat > data/init.sql <<END
  CREATE DATABASE IF NOT EXISTS \`{{options.database}}\`;
  CREATE USER IF NOT EXISTS root@'%';
  ALTER USER root@'%' IDENTIFIED BY '$quoted', root@localhost IDENTIFIED BY '$quoted';
  GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
  END
  exec {{programs.mysqld}} --no-defaults --user="$(id -un)" --datadir="$PWD/data/db" --init-file="$PWD/data/init.sql" \
    --bind-address="$HOST" --port={{options.port}} --socket=mysql.sock --skip-name-resolve \
    --character-set-server=utf8mb4 --mysqlx=OFF --pid-file=mysqld.pid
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
