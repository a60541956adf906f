services:
  a:
    image: x
    scale: 3
    deploy: { mode: global }
  b:
    image: x
    container_name: a
  c:
    image: x
    container_name: only
    deploy: { mode: global }
  d:
    image: x
    container_name: known
    network_mode: host
