# What each key takes alone, and what the node could not do with both, or not with the value.
services:
  a:
    image: x
    ipc: host
    sysctls: { kernel.shmmax: 1, net.core.somaxconn: 1 }
  b:
    image: x
    uts: host
    hostname: b
    domainname: example.com
  c:
    image: x
    network_mode: host
    hostname: c
  d:
    image: x
    network_mode: none
    extra_hosts: ["gateway:host-gateway", "other:10.0.0.1"]
  e:
    image: x
    dns_search: ["example.com\nnameserver 10.0.0.9", "a b", ""]
    dns_opt: ["ndots:1 debug"]
    extra_hosts: { "a\n10.0.0.9 bank": 10.0.0.1 }
    security_opt: ["seccomp:cut-off.json"]
