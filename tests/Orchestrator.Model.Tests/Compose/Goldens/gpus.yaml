services:
  model:
    image: shop:5
    deploy: { resources: { reservations: { devices: [{ driver: nvidia, count: all, capabilities: [gpu] }] } } }
  draw: { image: shop:5, gpus: all }
  second: { image: shop:5, gpus: [{ driver: nvidia, device_ids: ["0", "2"] }] }
  counted:
    image: shop:5
    deploy: { resources: { reservations: { devices: [{ driver: nvidia, count: 2, capabilities: [gpu, video] }] } } }
  several:
    image: shop:5
    gpus: [{ device_ids: [GPU-fef8089b, "0:1"], capabilities: [compute, utility] }, { count: 1 }]
  named:
    image: shop:5
    devices: ["nvidia.com/gpu=0:1"]
    deploy: { resources: { reservations: { devices: [{ driver: cdi, device_ids: [example.com/fpga=a] }] } } }
