# A configuration of Prometheus to begin with. The targets are the HTTP addresses of all instances of one cluster.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: picodata
    static_configs:
      - targets: ['127.0.0.1:5327']
