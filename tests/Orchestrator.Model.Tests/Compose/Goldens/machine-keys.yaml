services:
  keys:
    image: x
    build: { context: . }
    container_name: keys
    domainname: example.org
    label_file: [labels.env]
    labels: { from.both: labels }
    annotations: { run.example/one: 1, run.example/none: }
    logging: { driver: local, options: { max-size: 20m, max-file: "5", compress: "true" } }
    privileged: true
    security_opt: [no-new-privileges:false, seccomp:seccomp.json, apparmor=unconfined, "label:disable"]
    devices:
      - /dev/fuse
      - /dev/sda:/dev/xvda:r
      - /dev/net/tun:rw
      - { source: /dev/null, target: /dev/zilch, permissions: rm }
    device_cgroup_rules: ["c 1:3 rwm", "b 8:* r"]
    group_add: [audio, 1000]
    ulimits:
      nproc: 65535
      nofile: { soft: 20000, hard: 40000 }
      memlock: -1
    sysctls: { net.core.somaxconn: 1024, kernel.shm_rmid_forced: "1" }
    shm_size: 128m
    oom_score_adj: -500
    tty: true
    stdin_open: true
    extra_hosts:
      - somehost:162.242.195.82
      - "host.internal=host-gateway"
      - myhost6:[::1]
    dns: [8.8.8.8, "2001:db8::1"]
    dns_search: example.org
    dns_opt: [use-vc, "ndots:3"]
    pid: host
    cgroup: host
    userns_mode: host
    pull_policy: never
    runtime: runc
    cpus: 1.5
    cpu_shares: 512
    cpuset: 0-2,4
    mem_limit: 512m
    mem_reservation: 256m
    memswap_limit: 1g
    pids_limit: 100
    blkio_config: { weight: 300 }
  other-forms:
    image: x
    network_mode: none
    extra_hosts: { a: 10.0.0.1, b: [10.0.0.2, "::1"] }
    dns: 9.9.9.9
    dns_search: [a.example, b.example]
    security_opt: [no-new-privileges, seccomp=unconfined]
    sysctls: [net.ipv4.ip_unprivileged_port_start=0]
    annotations: [a=1, b]
    ipc: shareable
    cgroup: private
    pull_policy: missing
    cpu_quota: 50000
    cpu_period: 200000
    pids_limit: -1
    memswap_limit: -1
    logging: { driver: json-file, options: { max-size: -1 } }
  host-network:
    image: x
    network_mode: host
    extra_hosts: [gateway:host-gateway]
    ipc: host
    uts: host
  same-twice:
    image: x
    cpus: 2
    mem_limit: 1g
    mem_reservation: 512m
    pids_limit: 10
    deploy:
      resources:
        limits: { cpus: "2.0", memory: 1024m, pids: 10 }
        reservations: { cpus: 1, memory: 536870912 }
