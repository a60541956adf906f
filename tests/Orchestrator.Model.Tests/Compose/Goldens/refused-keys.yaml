services:
  a:
    image: x
    cgroup_parent: m-executor-abcd
    credential_spec: { file: my.json }
    gpus: all
    isolation: hyperv
    mac_address: 02:42:ac:11:65:43
    mem_swappiness: 60
    models: [llm]
    oom_kill_disable: true
    post_start: [ { user: root } ]
    pre_start: [ { command: ./do.sh, per_replica: true }, {} ]
    pre_stop: [ { command: ./do.sh, image: other }, ./do.sh ]
    provider: { type: awesomecloud }
    storage_opt: { size: 1G }
    use_api_socket: true
    volumes_from: [b]
    network_mode: service:b
    pid: container:b
    ipc: service:b
    runtime: kata
    blkio_config: { weight: 300, device_read_bps: [ { path: /dev/sdb, rate: 12mb } ] }
  b:
    image: x
models: { llm: { model: ai/model } }
