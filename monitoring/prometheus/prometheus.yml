# A starting point: put the addresses of your nodes into targets. Give each cluster a job whose name begins with dapple.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: dapple
    # Delete the next two lines if the nodes serve plain HTTP.
    scheme: https
    tls_config: {ca_file: /etc/prometheus/dapple-ca.pem}
    static_configs:
      - targets: ["node1:8080", "node2:8080", "node3:8080"]
