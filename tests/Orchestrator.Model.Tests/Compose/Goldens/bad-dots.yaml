services:
  web.1: { image: a, networks: [a b] }
  .web: { image: a }
networks:
  a b:
volumes:
  data:
  data/1:
