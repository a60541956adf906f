services:
  fields:
    image: tool:1
    x-orc-cron: "61 * * * *"
  words:
    image: tool:1
    x-orc-cron: "@sometimes"
  nothing:
    image: tool:1
    x-orc-cron:
      overlap: never
  ports:
    image: tool:1
    ports: ["80:80"]
    x-orc-cron: "@daily"
  service:
    image: tool:1
    x-orc-parallelism: 2
