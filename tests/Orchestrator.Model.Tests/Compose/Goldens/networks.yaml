services:
  web:
    image: x
    networks:
      back: { priority: 1 }
      front: { priority: 10, gw_priority: 5, interface_name: wan0, aliases: [www] }
      proxy: { ipv4_address: 172.28.0.10 }
  alone:
    image: x
networks:
  default: { name: shared, external: true }
  front: { name: storefront, attachable: true, driver_opts: { com.docker.network.driver.mtu: 1400 } }
  back: { name: hits_back, internal: true, ipam: { config: [ { subnet: 172.28.1.0/24, gateway: 172.28.1.1, ip_range: 172.28.1.128/25 } ] } }
  proxy: { external: true }
  old: { external: { name: of-version-3 } }
