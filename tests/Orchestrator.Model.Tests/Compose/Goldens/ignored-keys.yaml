services:
  a:
    image: x
    build: ./dir
    attach: false
    develop: { watch: [ { action: sync, path: ./web, target: /src } ] }
    links: ["b:db"]
    external_links: [redis]
    pull_refresh_after: 24h
    cpu_rt_period: 1400us
    cpu_rt_runtime: 0
    runtime: runc
    pull_policy: daily
    network_mode: bridge
    container_name: a.one
    logging: { driver: none }
  b:
    image: x
    pull_policy: every_12h
    userns_mode: host
    logging: { options: { tag: "{{.Name}}" } }
