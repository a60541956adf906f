services:
  web:
    image: example/web:1
    hostname: "web/{{.Task.Slot}}"
    domainname: "{{.Node.Hostname}}.example"
    environment:
      STATUS: "{{.Task.Status}}"
      OPEN: "a{{b"
    volumes:
      - "/srv/{{.Node.Name}}:/data"
      - "/srv/a:/{{secret `a`}}"
  list:
    image: example/web:1
    hostname: "{{range .Tasks}}a{{end}}"
    environment:
      - "LIST={{if .A}}b{{end}}"
    env_file: templates.env
  mounted:
    image: example/web:1
    volumes:
      - state:/state
volumes:
  state: { external: true, name: "state-{{.Slot}}" }
