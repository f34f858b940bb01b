id: opensearch
cmd: |
  heap=$(({{options.mem}} * 2 / 5))m
  export OPENSEARCH_JAVA_OPTS="-Xms$heap -Xmx$heap"
  # Its default watermarks are percentages, which make indices read-only while a large disk still has many gigabytes.
  watermark=-Ecluster.routing.allocation.disk.watermark
  export watermarks="$watermark.low=300mb $watermark.high=200mb $watermark.flood_stage=100mb"
  # It refuses to be root, whose the volume is.
  chown 1000:1000 /usr/share/opensearch/data
  exec chroot --userspec=1000:1000 / sh -c 'cd /usr/share/opensearch && exec ./opensearch-docker-entrypoint.sh opensearch \
    -Ediscovery.type=single-node -Ehttp.port={{options.port}} $watermarks'
env:
  DISABLE_SECURITY_PLUGIN: "true"
  DISABLE_INSTALL_DEMO_CONFIG: "true"
  DISABLE_PERFORMANCE_ANALYZER_AGENT_CLI: "true"
cpus: 0.5
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker:
    image: opensearchproject/opensearch:{{options.version}}
    parameters: [{ key: user, value: root }]
  portMappings: [{ name: http, containerPort: "{{options.port}}", hostPort: 0 }]
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    - { containerPath: /usr/share/opensearch/data, hostPath: data, mode: RW }
healthChecks:
  - { protocol: HTTP, path: /, intervalSeconds: 2, gracePeriodSeconds: 300 }
  # The upstream Marathon needs a check that Mesos runs to finish an upgrade. MESOS_HTTP would need curl on the agent.
  - { protocol: MESOS_TCP, portIndex: 0, delaySeconds: 1, intervalSeconds: 2, gracePeriodSeconds: 300 }
# That Marathon would end a deployment as soon as the port is open.
readinessChecks: [{ name: ready, portName: http, path: /, intervalSeconds: 4, timeoutSeconds: 3 }]
