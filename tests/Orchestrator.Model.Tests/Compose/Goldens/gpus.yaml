services:
  model:
    image: shop:5
    deploy: { resources: { reservations: { devices: [{ driver: nvidia, count: all, capabilities: [gpu] }] } } }
  draw: { image: shop:5, gpus: all }
  second: { image: shop:5, gpus: [{ driver: nvidia, device_ids: ["0", "2"] }] }
  counted:
    devices: [/dev/nvidia0]
    image: shop:5
    deploy: { resources: { reservations: { devices: [{ count: 2, capabilities: [gpu] }] } } }
