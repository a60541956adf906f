services:
  web:
    image: x
    volumes:
      - undeclared:/data
      - data:relative
      - data:/data:rw,nodev
      - data:/data:rw
      - /a:/same
      - /b:/same/
      - /c:/
      - "a:b:c:d"
      - { source: data, target: /t }
      - { type: npipe, source: a, target: /t }
      - { type: bind, target: /t2 }
      - { type: tmpfs, source: a, target: /t3, bind: { create_host_path: true } }
      - { type: volume, source: data, target: /t4, volume: { subpath: ../up } }
      - { type: tmpfs, target: /t5, tmpfs: { mode: 999, size: 0 } }
    tmpfs: ["/run:huge", run]
volumes:
  data:
  far1: { driver_opts: { device: /srv/data } }
  far2: { driver_opts: { type: nfs, o: "rw" } }
  far3: { driver_opts: { type: nfs, device: ":/x" } }
  far4: { driver_opts: { type: tmpfs, size: 100m } }
