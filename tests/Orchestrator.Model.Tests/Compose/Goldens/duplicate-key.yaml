services:
  web:
    image: a
    environment:
      A: 1
      A: 2
    image: b
services: {}
