services:
  web:
    imgae: x
    build: .
    container_name: web
    secrets: [a]
    whatever: 1
    deploy: { update_config: { parallelism: 2 }, replica: 2 }
    networks: { default: { ipv4_address: 10.0.0.2 } }
    healthcheck: { tset: x }
secrets: { a: { file: ./a } }
networks:
  outside: { external: true, name: proxy }
  n: { driver: macvlan, ipam: { config: [ { subnet: 10.1.2.3/16, gateway: 10.1.0.1 } ] } }
volumes:
  v: { driver: nfs, driver_opts: { a: b } }
  w: { name: exactly }
serivces: {}
