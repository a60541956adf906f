services:
  a:
    image: x
    x-orc-identity: stabel
    x-orc-fence-after: 1s
  b:
    image: x
    x-orc-identity: stable
    deploy: {mode: global}
  c:
    image: x
    deploy:
      x-orc-identity: stable
      x-orc-fence-after: soon
      update_config: {order: start-first, parallelism: 3}
