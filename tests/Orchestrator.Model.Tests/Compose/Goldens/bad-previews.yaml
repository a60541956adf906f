name: shop
x-orc-preview:
  domain: "*.example.com"
  tls: wildcard
  lives: 31d
  without: nobody
  life: 1d
services:
  web: {image: app}
