services:
  a: { image: a, gpus: some }
  b: { image: a, gpus: [{ device_ids: ["x y"] }, { count: 1, device_ids: ["0"] }] }
  c: { image: a, deploy: { resources: { reservations: { devices: [{ count: all, capabilities: [tpu] }, { count: all }] } } } }
  d: { image: a, gpus: [{ count: 65 }], devices: [{ source: a.com/gpu=0, target: /dev/gpu }] }
