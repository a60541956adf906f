services:
  b: { image: x, deploy: { endpoint_mode: none } }
  c:
    image: x
    x-orc-prefer: near
    x-orc-sticky: yes
    x-orc-allow: [b, d]
    ports: [ { target: 80, name: "a b" } ]
