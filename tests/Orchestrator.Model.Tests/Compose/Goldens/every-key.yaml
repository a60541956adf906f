name: everything
x-defaults: &defaults
  restart: on-failure:3
  labels: { tier: "1", team: blue }
x-logging: &health
  interval: 1m30s
  timeout: 500ms
services:
  all:
    <<: *defaults
    image: registry.example.com:5000/team/all@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    command: sh -c "echo 'a b' $$HOME" \"x
    entrypoint: [/bin/tini, --]
    environment:
      - A=1
      - B=x=y
      - EMPTY_VALUE=
      - PASSED_ON
      - NOT_SET
      - OVERRIDDEN=file is overridden
    env_file:
      - web.env
      - path: raw.env
        format: raw
      - path: missing.env
        required: false
    working_dir: /app
    user: "1000:1000"
    hostname: all.example
    ports:
      - "3000"
      - 8000-8002:9000-9002/udp
      - 127.0.0.1:8443:443
      - 22:2222
      - target: 80
        published: "8081"
        protocol: tcp
        mode: host
    expose: ["9999", 7000-7010/udp]
    networks:
      front:
        aliases: [everything, alias-2]
      back:
    volumes:
      - data:/data
      - /srv/share/:/share:ro
      - ./conf:/etc/conf
      - /anonymous
      - type: bind
        source: /opt/x
        target: /x
        read_only: true
        bind: { create_host_path: false }
      - type: volume
        source: shared
        target: /shared
        volume: { subpath: a/b }
      - type: volume
        source: media
        target: /media
        volume: { nocopy: true }
      - type: tmpfs
        target: /scratch
        tmpfs: { size: 64M, mode: 0o1777 }
    secrets: [db_password]
    configs: [ { source: motd, target: /etc/motd, uid: "33", gid: 33, mode: 0440 } ]
    tmpfs:
      - /run
      - /tmp:size=1gb,mode=755
    healthcheck:
      <<: *health
      test: curl -f http://localhost/
      retries: 5
      start_period: 2h
      start_interval: 0.5s
    depends_on:
      none:
        condition: service_healthy
      optional:
        condition: service_started
        required: false
    deploy:
      mode: replicated
      replicas: 0
      labels: [a=b, c]
      resources:
        limits: { cpus: "1.5", memory: 512M, pids: 100 }
        reservations: { cpus: 0.25, memory: 1048576 }
      placement:
        constraints:
          - node.hostname == a
          - node.labels.disk!=ssd
      restart_policy: { condition: on-failure, delay: 5s, max_attempts: 3, window: 2m }
    scale: 0
    stop_signal: quit
    stop_grace_period: 1m
    x-orc-drain: 5s
    cap_add: [NET_ADMIN, cap_sys_time]
    cap_drop: [all]
    read_only: true
    init: yes
    platform: linux/arm64
    x-anything: { goes: here }
  none:
    image: busybox
    restart: "no"
    entrypoint: []
    command: ""
    healthcheck: { disable: true }
    stop_grace_period: 0s
volumes:
  data: { driver: local, labels: [keep=1], x-orc-ephemeral: true, x-orc-backup: false }
  shared: { external: true, name: the-shared-one }
  media: { driver_opts: { type: nfs, o: "addr=10.0.0.5,rw", device: ":/media" } }
networks:
  front: { driver: overlay, ipam: { config: [ { subnet: 10.200.0.0/16 } ] } }
  back: { internal: true, labels: { a: 1 } }
secrets: { db_password: { environment: TAG } }
configs: { motd: { content: "tag ${TAG}\n" } }
