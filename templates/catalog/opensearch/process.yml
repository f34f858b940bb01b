id: opensearch
cmd: |
  heap=$(({{options.mem}} * 2 / 5))m
  export OPENSEARCH_JAVA_OPTS="-Xms$heap -Xmx$heap"
  # Its default watermarks are percentages, which make indices read-only while a large disk still has many gigabytes.
  watermark=-Ecluster.routing.allocation.disk.watermark
  watermarks="$watermark.low=300mb $watermark.high=200mb $watermark.flood_stage=100mb"
  # It refuses to run as root, so root's clusters give it a user of a namespace of its own.
  [ "$(id -u)" != 0 ] || as='unshare --user --map-user=1000 --map-group=1000'
  # Containers refuse such namespaces by default. There it runs as that user, with root's access to files.
  if [ "$(id -u)" = 0 ] && ! { [ -O data ] && $as true 2> /dev/null; }; then
    chown -R 1000:1000 data/
    as='setpriv --reuid=1000 --regid=1000 --clear-groups --securebits=+no_setuid_fixup'
    as="$as --inh-caps=+dac_override --ambient-caps=+dac_override"
  fi
  exec $as {{programs.opensearch}} -Ediscovery.type=single-node -Enetwork.host="$HOST" -Ehttp.port={{options.port}} \
    -Etransport.port=$(({{options.port}} + 100)) -Epath.data="$PWD/data" -Epath.logs="$PWD/logs" $watermarks
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
portDefinitions: []
container:
  type: MESOS
  volumes: [{ containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }]
healthChecks:
  - { protocol: HTTP, path: /, port: "{{options.port}}", intervalSeconds: 2, gracePeriodSeconds: 300 }
  # Strict mode needs a check that Mesos runs. On its own, that one could reach your own server at 127.0.0.1.
  - { protocol: MESOS_TCP, port: "{{options.port}}", delaySeconds: 0, intervalSeconds: 2, gracePeriodSeconds: 300 }
