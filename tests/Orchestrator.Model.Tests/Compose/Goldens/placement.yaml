services:
  web:
    image: web
    x-orc-affinity: [cache]
    x-orc-anti-affinity: [web]
    x-orc-priority: 10
    x-orc-preemption: true
    x-orc-min-available: 2
    deploy:
      replicas: 3
      placement:
        constraints:
          - node.labels.cores > 8
          - node.labels.zone in (a, b)
          - node.labels.zone not-in c,d
          - node.hostname =~ ^worker-[0-9]+$$
          - node.ip != 10.1.0.0/16
        preferences:
          - spread: node.labels.zone
          - spread: node.labels.rack
        max_replicas_per_node: 2
        x-orc-anti-affinity: [batch, web]
  cache:
    image: cache
  batch:
    image: batch
    devices: [/dev/nvidia0]
    deploy:
      resources:
        reservations:
          cpus: 0.5
          generic_resources:
            - discrete_resource_spec: { kind: licence, value: 2 }
            - discrete_resource_spec: { kind: licence, value: 1 }
          devices:
            - capabilities: [gpu, utility]
              count: 2
      placement:
        x-orc-strategy: binpack
        x-orc-min-available: 50%
