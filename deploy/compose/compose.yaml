# Three brokers, Prometheus with the alert rules, Grafana with the dashboard; with `--profile logs` Loki, too.
#
#   docker compose -f deploy/compose/compose.yaml up -d --build
#   dlog -b localhost:11092 cluster status
#
# Kafka clients on this machine: localhost:11092, localhost:12092, localhost:13092.
# Grafana: http://localhost:3000 (admin, admin). Prometheus: http://localhost:9090.
x-broker: &broker
  image: dlog
  build: {context: ../.., dockerfile: deploy/docker/Dockerfile}
  restart: unless-stopped
  stop_grace_period: 1m
  ulimits: {nofile: 65536}
x-environment: &environment
  DLOG_CONTROLLER_QUORUM_VOTERS: 1@broker-1:9093,2@broker-2:9093,3@broker-3:9093
  DLOG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  DLOG_INTER_BROKER_LISTENER_NAME: INSIDE
  DLOG_HTTP_LISTENERS: 0.0.0.0:9644
  DLOG_CONSOLE_ACCESS: all   # its port is published on loopback only

services:
  broker-1:
    <<: *broker
    ports: ["127.0.0.1:11092:11092", "127.0.0.1:11644:9644"]
    volumes: ["broker-1:/data"]
    environment:
      <<: *environment
      DLOG_NODE_ID: 1
      DLOG_LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:11092,CONTROLLER://0.0.0.0:9093
      DLOG_ADVERTISED_LISTENERS: INSIDE://broker-1:9092,OUTSIDE://localhost:11092,CONTROLLER://broker-1:9093
  broker-2:
    <<: *broker
    ports: ["127.0.0.1:12092:12092", "127.0.0.1:12644:9644"]
    volumes: ["broker-2:/data"]
    environment:
      <<: *environment
      DLOG_NODE_ID: 2
      DLOG_LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:12092,CONTROLLER://0.0.0.0:9093
      DLOG_ADVERTISED_LISTENERS: INSIDE://broker-2:9092,OUTSIDE://localhost:12092,CONTROLLER://broker-2:9093
  broker-3:
    <<: *broker
    ports: ["127.0.0.1:13092:13092", "127.0.0.1:13644:9644"]
    volumes: ["broker-3:/data"]
    environment:
      <<: *environment
      DLOG_NODE_ID: 3
      DLOG_LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:13092,CONTROLLER://0.0.0.0:9093
      DLOG_ADVERTISED_LISTENERS: INSIDE://broker-3:9092,OUTSIDE://localhost:13092,CONTROLLER://broker-3:9093

  prometheus:
    image: prom/prometheus:v2.53.0
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ../prometheus/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus
  grafana:
    image: grafana/grafana:11.1.0
    restart: unless-stopped
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - ../grafana/dashboards:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana

  # The brokers' diagnostic lines: query {container=~".*broker.*"} | logfmt
  loki:
    profiles: [logs]
    image: grafana/loki:3.1.0
    restart: unless-stopped
    volumes: ["loki:/loki"]
  promtail:
    profiles: [logs]
    image: grafana/promtail:3.1.0
    restart: unless-stopped
    command: ["-config.file=/etc/promtail/promtail.yml"]
    volumes:
      - ./promtail.yml:/etc/promtail/promtail.yml:ro
      - /var/run/docker.sock:/var/run/docker.sock:ro

volumes: {broker-1: {}, broker-2: {}, broker-3: {}, prometheus: {}, grafana: {}, loki: {}}
