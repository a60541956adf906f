services:
  a: { image: x, deploy: { endpoint_mode: vip } }
  b: { image: x, deploy: { endpoint_mode: dnsrr } }
