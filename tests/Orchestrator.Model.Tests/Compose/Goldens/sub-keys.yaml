services:
  good:
    image: x
    ports:
      - { target: 80, published: 80, name: http, app_protocol: http }
    volumes:
      - { type: bind, source: /a, target: /a, consistency: cached, bind: { propagation: rprivate, selinux: z } }
    depends_on: { bad: { condition: service_started, restart: true } }
    networks: [n]
  bad:
    image: x
    volumes:
      - { type: bind, source: /a, target: /a, bind: { propagation: rshared, recursive: disabled } }
      - { type: volume, target: /b, volume: { nocopy: true, labels: { a: b } } }
      - { type: image, source: x, target: /c }
      - { type: tmpfs, target: /d, tmpfs: { sise: 1 } }
    depends_on: { good: { condition: service_ready } }
    networks: { m: { ipv6_address: "::1", link_local_ips: [], mac_address: a, interface_name: eth7, driver_opts: {}, priority: 1, gw_priority: 1 } }
networks:
  n: { attachable: true, enable_ipv4: true, enable_ipv6: false }
  m: { attachable: false, enable_ipv4: false, enable_ipv6: true, driver_opts: { encrypted: "" } }
