# Three nodes on one machine, for trying Dapple out: `docker compose up`. `--profile monitoring` adds Prometheus and Grafana.
# The nodes do not authenticate each other, and serve plain HTTP. `scripts/compose up` adds certificates for both.
# A real deployment puts each node on a machine of its own and sets a password of its own.

# There is no restart policy, because most exit codes of a node need an operator.
x-node: &node
  build: {context: ., args: {GO_IMAGE: "${GO_IMAGE:-golang:1.27}"}}
  read_only: true
  tmpfs: /tmp
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: ["CMD", "/dapple", "health"]
    interval: 2s
    timeout: 3s
    retries: 30
  stop_grace_period: 15s

x-settings: &settings
  HOME: /tmp # for `dapple login` in a container
  DAPPLE_DATA_DIR: /data
  DAPPLE_BOOTSTRAP_EXPECT: "3"
  DAPPLE_JOIN: node1:7080,node2:7080,node3:7080
  DAPPLE_CLUSTER_INSECURE: "true"
  DAPPLE_HTTP_INSECURE: "true"
  DAPPLE_ROOT_USER: ${DAPPLE_ROOT_USER:-ddmlab}
  DAPPLE_ROOT_PASSWORD: ${DAPPLE_ROOT_PASSWORD:-secret}

services:
  node1:
    <<: *node
    hostname: node1
    environment: {<<: *settings, DAPPLE_NODE_ID: node1, DAPPLE_CLUSTER_ADVERTISE: "node1:7080", DAPPLE_HTTP_ADVERTISE: "http://127.0.0.1:8080"}
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["node1:/data"]
  node2:
    <<: *node
    hostname: node2
    environment: {<<: *settings, DAPPLE_NODE_ID: node2, DAPPLE_CLUSTER_ADVERTISE: "node2:7080", DAPPLE_HTTP_ADVERTISE: "http://127.0.0.1:8081"}
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node2:/data"]
  node3:
    <<: *node
    hostname: node3
    environment: {<<: *settings, DAPPLE_NODE_ID: node3, DAPPLE_CLUSTER_ADVERTISE: "node3:7080", DAPPLE_HTTP_ADVERTISE: "http://127.0.0.1:8082"}
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node3:/data"]

  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    command: ["--config.file=/etc/prometheus/compose-http.yml", "--storage.tsdb.path=/prometheus"]
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./monitoring/prometheus:/etc/prometheus:ro"]
  grafana:
    profiles: [monitoring]
    image: grafana/grafana:12.1.0
    ports: ["127.0.0.1:3000:3000"]
    environment: {GF_AUTH_ANONYMOUS_ENABLED: "true", GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer}
    volumes:
      - "./monitoring/grafana/provisioning:/etc/grafana/provisioning:ro"
      - "./monitoring/grafana/dapple.json:/var/lib/grafana/dashboards/dapple.json:ro"

volumes:
  node1:
  node2:
  node3:
