services:
  short:
    image: tool:1
    x-orc-cron: "*/5 * * * *"
  long:
    image: tool:1
    restart: on-failure:3
    x-orc-deadline: 10m
    x-orc-cron:
      schedule: 30 2 * * mon-fri
      time_zone: Europe/Berlin
      overlap: replace
      missed: skip
      keep: 7
  always:
    image: tool:1
    restart: always
    deploy:
      x-orc-cron: "@every 90s"
  once:
    image: tool:1
    deploy:
      mode: replicated-job
      replicas: 10
      x-orc-parallelism: 2
      x-orc-deadline: 1h
