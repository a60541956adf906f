services:
  web:
    image: x
    networks:
      a: { interface_name: "not an interface", ipv4_address: "10.0.0" }
      b: { mac_address: "02:42:ac:11:65:43", driver_opts: { x: y } }
networks:
  a: { external: true, internal: true, ipam: { config: [ { subnet: 10.0.0.0/16 } ] } }
  b: { name: "host", driver_opts: { encrypted: ipsec } }
  c: { name: "-x", driver_opts: { parent: eth0 } }
  d: { external: { nam: x } }
  e: { ipam: { config: [ { subnet: 10.0.0.0/8 } ] } }
  f: { ipam: { config: [ { subnet: "fd00:1::/64" } ] } }
  g: { enable_ipv6: true, ipam: { config: [ { subnet: 10.1.0.0/16 }, { subnet: 10.2.0.0/16 }, { subnet: "fd00:1::/48" } ] } }
