services:
  a:
    image: x
    container_name: a b
    annotations: { io.orchestrator.overlay: "{}" }
    label_file: missing.env
    logging: { driver: json-file, options: { max-size: huge, max-file: 0, max-files: 3 } }
    privileged: maybe
    security_opt: [no-new-privileges:perhaps, seccomp:missing.json, seccomp:not-a-profile.txt, apparmor:docker-default]
    devices: [fuse, /dev/a:/dev/b:x, "nvidia.com/gpu=all", { target: /dev/x }]
    device_cgroup_rules: ["c 1 rwm"]
    ulimits:
      files: 10
      nofile: { soft: 20, hard: 10 }
      nproc: many
      core: { soft: 1 }
    sysctls: [vm.swappiness=10, net.core.somaxconn]
    shm_size: some
    oom_score_adj: 1001
    extra_hosts: [nowhere, "a:not-an-address"]
    dns: [dns.example.org]
    pid: private
    ipc: none
    uts: container:a
    cgroup: shared
    userns_mode: keep-id
    pull_policy: sometimes
    cpus: 0
    cpu_shares: 1
    cpu_period: 10
    cpuset: a-b
    mem_limit: -1
    memswap_limit: 1g
    pids_limit: x
    blkio_config: { weight: 5 }
    profiles: debug
  twins:
    image: x
    container_name: same
    scale: 2
    cpus: 1
    cpu_quota: 50000
    mem_limit: 1g
    mem_reservation: 2g
    memswap_limit: 512m
    pids_limit: 10
    deploy:
      resources:
        limits: { cpus: "2", memory: 512m, pids: 11 }
        reservations: { memory: 100m }
  networks:
    image: x
    container_name: same
    network_mode: host
    networks: [default]
    ports: ["80:80"]
    sysctls: [net.core.somaxconn=1]
  reserved:
    image: x
    mem_limit: 64m
    deploy: { resources: { reservations: { memory: 128m } } }
  network:
    image: x
    network_mode: my-bridge
