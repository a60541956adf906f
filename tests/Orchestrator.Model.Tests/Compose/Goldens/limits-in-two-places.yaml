# What is written beside deploy counts wherever deploy stands.
services:
  a:
    image: x
    cpu_shares: 512
    cpuset: "0-1"
    blkio_config: { weight: 100 }
    mem_reservation: 16m
    memswap_limit: 128m
    mem_limit: 64m
    deploy:
      resources:
        limits: { cpus: "0.5" }
        reservations: { cpus: "0.1" }
