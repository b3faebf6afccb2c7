# Of the containers that `docker compose --profile monitoring up` starts. Their nodes serve plain HTTP.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: dapple
    static_configs:
      - targets: ["node1:8080", "node2:8080", "node3:8080"]
