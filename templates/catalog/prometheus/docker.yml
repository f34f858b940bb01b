id: prometheus
cmd: |
  cat > prometheus.yml <<'END'
  global: { scrape_interval: {{options.interval}} }
  scrape_configs:
    - job_name: apps
      marathon_sd_configs: [{ servers: [{{cluster.marathons}}], refresh_interval: 5s }]
      relabel_configs:
        - { source_labels: [__meta_marathon_port_index], regex: "0", action: keep }
        - { source_labels: [__meta_marathon_app_label_prometheus], regex: /.*, action: keep }
        - { source_labels: [__meta_marathon_app_label_prometheus], target_label: __metrics_path__ }
        - { source_labels: [__meta_marathon_app], target_label: app }
  END
  exec /bin/prometheus --config.file=prometheus.yml --storage.tsdb.path=/prometheus
cpus: 0.2
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
networks: [{ mode: container/bridge }]
container:
  type: DOCKER
  docker:
    image: prom/prometheus:{{options.version}}
    # The volume is root's.
    parameters: [{ key: user, value: root }]
  portMappings: [{ name: http, containerPort: 9090, hostPort: 0 }]
  volumes:
    - { containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }
    - { containerPath: /prometheus, hostPath: data, mode: RW }
healthChecks:
  - { protocol: HTTP, path: /-/ready, intervalSeconds: 2, gracePeriodSeconds: 60 }
  # The upstream Marathon needs a check that Mesos runs to finish an upgrade. MESOS_HTTP would need curl on the agent.
  - { protocol: MESOS_TCP, portIndex: 0, delaySeconds: 1, intervalSeconds: 2, gracePeriodSeconds: 60 }
# That Marathon would end a deployment as soon as the port is open.
readinessChecks: [{ name: ready, portName: http, path: /-/ready, intervalSeconds: 4, timeoutSeconds: 3 }]
