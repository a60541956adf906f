services:
  cache:
    image: x
    volumes: [data:/data]
    x-orc-volume-overlap: true
    deploy:
      update_config: {order: start-first}
  plain:
    image: x
    deploy: {x-orc-volume-overlap: true, x-orc-identity: stable}
  db:
    image: x
    volumes: [data:/data]
    deploy: {x-orc-volume-overlap: maybe}
volumes:
  data:
