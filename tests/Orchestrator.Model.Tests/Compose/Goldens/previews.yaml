name: shop
x-orc-preview:
  domain: Preview.example.com
  tls: auto
  lives: 3d
  without: [backup]
  clean: scrub
  check: rows
  outside: true
services:
  web: {image: app}
  backup: {image: app}
  scrub: {image: app, restart: "no"}
  rows: {image: app, restart: "no", profiles: [rehearsal]}
