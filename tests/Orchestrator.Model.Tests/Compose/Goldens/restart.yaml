services:
  a: { image: x }
  b: { image: x, restart: no }
  c: { image: x, restart: always }
  d: { image: x, restart: unless-stopped }
  e: { image: x, restart: on-failure }
  f: { image: x, restart: no, deploy: { restart_policy: { condition: any, delay: 1s } } }
