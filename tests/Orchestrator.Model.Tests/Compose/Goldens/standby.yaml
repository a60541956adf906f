services:
  db:
    image: x
    x-orc-fence-after: 12s
    volumes: [data:/data, log:/log, cache:/cache]
volumes:
  data: { x-orc-standby: { max_loss: 30s, every: 1s, keep: 7d } }
  log: { x-orc-standby: true }
  cache: { x-orc-standby: false, x-orc-ephemeral: true }
