services:
  a: { image: a, gpus: some }
  b: { image: a, gpus: [{ device_ids: ["x"] }, { count: 1, device_ids: ["0"] }] }
  c: { image: a, deploy: { resources: { reservations: { devices: [{ count: all, capabilities: [tpu] }, { count: all }] } } } }
