# What scripts/compose adds to docker-compose.yml: its own image, certificates between the nodes, and HTTPS.
x-node: &node
  image: dapple:local
  healthcheck:
    test: ["CMD", "/dapple", "health", "--url", "https://localhost:8080", "--ca", "/certs/ca.pem"]

x-settings: &settings
  DAPPLE_ALLOW_READABLE_SECRETS: "true" # the keys belong to the host's user, and the containers run as another one
  DAPPLE_CLUSTER_INSECURE: "false"
  DAPPLE_HTTP_INSECURE: "false"
  DAPPLE_CLUSTER_TLS_CA: /certs/ca.pem
  DAPPLE_CLUSTER_TLS_CERT: /certs/node.pem
  DAPPLE_CLUSTER_TLS_KEY: /certs/node-key.pem
  DAPPLE_HTTP_TLS_CERT: /certs/node.pem
  DAPPLE_HTTP_TLS_KEY: /certs/node-key.pem

services:
  node1:
    <<: *node
    environment: {<<: *settings, DAPPLE_HTTP_ADVERTISE: "https://127.0.0.1:8080"}
    volumes: ["${CERTS_DIR}/node1:/certs:ro"]
  node2:
    <<: *node
    environment: {<<: *settings, DAPPLE_HTTP_ADVERTISE: "https://127.0.0.1:8081"}
    volumes: ["${CERTS_DIR}/node2:/certs:ro"]
  node3:
    <<: *node
    environment: {<<: *settings, DAPPLE_HTTP_ADVERTISE: "https://127.0.0.1:8082"}
    volumes: ["${CERTS_DIR}/node3:/certs:ro"]

  prometheus:
    volumes: ["${CERTS_DIR}/ca.pem:/certs/ca.pem:ro"]
    command: ["--config.file=/etc/prometheus/compose.yml"]
