services:
  web:
    image: web
    x-orc-affinty: [web]
    x-orc-anti-affinity: [wbe]
    x-orc-strategy: pack
    x-orc-priority: 5000
    x-orc-min-available: 120%
    x-orc-preemption: maybe
    deploy:
      placement:
        constraints:
          - node.labels.cores > many
          - node.labels.zone in
          - node.hostname =~ (a)\1
          - node.hostname =~ (
          - node.ip == 10.0.0.0/33
          - node.labels.cores >= 3
        preferences:
          - spread: engine.labels.zone
          - binpack: node.labels.zone
        max_replicas_per_node: -1
      resources:
        limits:
          generic_resources: []
        reservations:
          generic_resources:
            - named_resource_spec: { kind: gpu, value: GPU-1 }
            - discrete_resource_spec: { kind: gpu, value: 0 }
            - discrete_resource_spec: { kind: gpu }
          devices:
            - capabilities: [gpu]
            - capabilities: [gpu]
              count: all
            - driver: nvidia
              count: 1
              capabilities: [gpu]
