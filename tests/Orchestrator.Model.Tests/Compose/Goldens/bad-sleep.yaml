services:
  values:
    image: a
    expose: [80]
    x-orc-sleep: { after: 10ms, timeout: 2h, queue: 0, cpu: 5, ignore: ["/a?b", "/a/*", a], with: [nobody], idle: 1m }
  word: { image: a, expose: [80], x-orc-sleep: soon }
  list: { image: a, expose: [80], x-orc-sleep: [1m] }
  global: { image: a, deploy: { mode: global }, x-orc-sleep: true }
  job: { image: a, deploy: { mode: replicated-job }, x-orc-sleep: true }
  migrate: { image: a, restart: "no", x-orc-sleep: true }
  host: { image: a, network_mode: host, x-orc-sleep: true }
  dnsrr: { image: a, deploy: { endpoint_mode: dnsrr }, x-orc-sleep: true }
  udp: { image: a, ports: ["53:53/udp"], x-orc-sleep: true }
  port: { image: a, ports: [{ target: 80, published: 81, mode: host }], x-orc-sleep: true }
  standby: { image: a, volumes: ["data:/data"], x-orc-sleep: true }
  web:
    image: a
    depends_on:
      migrate: { condition: service_completed_successfully }
volumes:
  data: { x-orc-standby: true }
