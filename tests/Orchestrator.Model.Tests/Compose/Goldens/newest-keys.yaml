services:
  web:
    image: web
    umask: "0027"
    cpu_count: 2
    cpu_percent: 50
    networks: { front: { use_service_name_alias: false, aliases: [site] } }
  open: { image: web, umask: 0 }
jobs:
  report:
    image: web
    triggers: { schedule: [{ cron: "0 8 * * *", concurrency: queue }] }
networks: { front: }
