services:
  exporter:
    image: example/exporter:1
    hostname: "{{.Service.Name}}-{{.Task.Slot}}"
    environment:
      NODE_NAME: "{{.Node.Hostname}}"
      SLOT: "{{.Task.Slot}}"
      FORMAT: "{{`{{.Status}}`}}"
    volumes:
      - "/srv/{{.Node.Hostname}}:/data"
      - { type: bind, source: "/srv/{{ .Task.Slot }}", target: "/slots/{{.Task.Slot}}" }
      - state:/state
      - export:/export
volumes:
  state: { external: true, name: "state-{{.Task.Slot}}" }
  export: { driver_opts: { type: nfs, o: "addr=10.0.0.1", device: ":/export/{{.Task.Slot}}" } }
