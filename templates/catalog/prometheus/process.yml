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
  exec '{{programs.prometheus}}' --config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address="$HOST:$PORT0"
cpus: 0.2
mem: "{{options.mem}}"
role: catalog
taskKillGracePeriodSeconds: 60
portDefinitions: [{ name: http, port: 9090 }]
container:
  type: MESOS
  volumes: [{ containerPath: data, mode: RW, persistent: { size: "{{options.disk}}" } }]
healthChecks:
  - { protocol: HTTP, path: /-/ready, intervalSeconds: 2, gracePeriodSeconds: 60 }
  # Strict mode needs a check that Mesos runs. On its own, that one could reach your own server at 127.0.0.1.
  - { protocol: MESOS_TCP, delaySeconds: 0, intervalSeconds: 2, gracePeriodSeconds: 60 }
