# Sends the metrics of all services with the label prometheus.io/port to your Prometheus. REMOTE_WRITE_URL must be set
# where the file is applied. The cluster's owner allows that with `orc stack allow metrics docker:read`.
name: metrics

services:
  agent:
    image: ${REGISTRY:-docker.io}/prom/prometheus:v2.53.4
    command:
      # Prometheus 3 calls this flag --agent.
      - --enable-feature=agent
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.agent.path=/tmp/samples
      - --web.listen-address=127.0.0.1:9099
    # The node reaches the containers of all networks.
    network_mode: host
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock
    configs:
      - { source: prometheus, target: /etc/prometheus/prometheus.yml }
    deploy:
      mode: global
      resources:
        limits: { memory: 256M }

configs:
  prometheus:
    content: |
      global: { scrape_interval: 15s }
      remote_write:
        - url: ${REMOTE_WRITE_URL:?such as http://prometheus.example.com:9090/api/v1/write}
      scrape_configs:
        - job_name: services
          docker_sd_configs:
            - host: unix:///var/run/docker.sock
              refresh_interval: 15s
              filters: [{ name: label, values: [prometheus.io/port] }]
          relabel_configs:
            - source_labels: [__meta_docker_network_ip, __meta_docker_container_label_prometheus_io_port]
              separator: ":"
              target_label: __address__
            - { source_labels: [__meta_docker_container_label_com_docker_compose_project], target_label: stack }
            - { source_labels: [__meta_docker_container_label_com_docker_compose_service], target_label: service }
