name: shop
services:
  word: { image: a, x-orc-isolation: vm, x-orc-egress: example.com }
  empty: { image: a, x-orc-isolation: "", x-orc-egress: }
  entries: { image: a, x-orc-egress: ["https://example.com", "a:0", {}] }
  twice: { image: a, runtime: runsc, x-orc-isolation: none }
  open:
    image: a
    x-orc-isolation: user
    privileged: true
    pid: host
    devices: [/dev/fuse]
    security_opt: [seccomp=unconfined]
    cap_add: [SYS_ADMIN]
    user: "70000"
    volumes: [/var/run/docker.sock:/docker.sock]
    post_start:
      - { command: a, privileged: true }
  step:
    image: a
    x-orc-isolation: sandbox
    sysctls: { kernel.shmmax: 1 }
    pre_start:
      - { command: a, privileged: true }
  gpu: { image: a, x-orc-isolation: user, runtime: nvidia }
  host: { image: a, x-orc-egress: [], network_mode: host }
  owner: { image: a, x-orc-isolation: user, x-orc-egress: [] }
  level: { image: a, pid: "service:owner" }
  list: { image: a, x-orc-isolation: user, network_mode: "service:owner" }
