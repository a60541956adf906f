services:
  web:
    image: x
    scale: 3
    deploy:
      replicas: 2
      resources:
        limits: { cpus: "0.5", memory: 1g }
        reservations: { cpus: "2", memory: 2g }
