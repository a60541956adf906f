services:
  mixed: { image: x, volumes: [plain:/plain, data:/data] }
  everywhere: { image: x, volumes: [data:/data], deploy: { mode: global } }
  patient: { image: x, volumes: [data:/data], x-orc-fence-after: 1m }
  remote: { image: x, volumes: [share:/share] }
  overlapping: { image: x, volumes: [data:/data], x-orc-volume-overlap: true }
volumes:
  plain:
  data: { x-orc-standby: { max_loss: 30s } }
  share: { x-orc-standby: true, driver_opts: { type: tmpfs, device: tmpfs } }
  times: { x-orc-standby: { max_loss: 5s, every: 0s, keep: long, max-loss: 1m } }
  word: { x-orc-standby: worker-2 }
