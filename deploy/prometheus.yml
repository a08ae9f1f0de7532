# An example for Prometheus: the three nodes of `make run`. Start it with `prometheus --config.file=deploy/prometheus.yml`.
global:
  scrape_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: auto-cluster-sync
    static_configs:
      - targets: ["localhost:8080", "localhost:8081", "localhost:8082"]
