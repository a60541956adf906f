services:
  web:
    image: x
    x-orc-prefer: local
    deploy: { x-orc-sticky: client }
    ports:
      - { name: http, target: 80, published: "8080" }
  db:
    image: x
    x-orc-allow: [web, inactive]
  lonely:
    image: x
    x-orc-allow: []
  inactive:
    image: x
    profiles: [debug]
