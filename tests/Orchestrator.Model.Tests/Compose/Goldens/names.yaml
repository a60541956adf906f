# As `docker compose config` writes it, with names that have dots.
name: bakery
services:
  api.v2:
    image: shop:5
    networks: { default: , talk.local: { aliases: [api.talk.local] } }
    volumes:
      - { type: volume, source: data, target: /data, volume: {} }
      - site.d:/etc/site.d
      - own:/own
      - old:/old
      - _cache:/cache
      - /:/host:ro,rslave
      - { type: bind, source: /mnt, target: /mnt, bind: { propagation: rshared } }
      - shared:/srv/shared
networks:
  default: { name: bakery_default }
  talk.local:
volumes:
  data: { name: bakery_data }
  site.d:
  _cache:
  own: { name: bakery-own, labels: { keep: "yes" } }
  old: { external: { name: old-data } }
  shared: { driver: local, driver_opts: { type: none, o: bind, device: ./shared } }
