services:
  web:
    image: x
    secrets:
      - db_password
      - { source: db_password, target: pw, uid: "103", gid: "103", mode: 0440 }
      - { source: shared, target: /etc/shared.key, mode: "0o400" }
      - cert.pem
    configs:
      - nginx.conf
      - { source: page, target: srv/index.html, mode: 0555 }
      - theirs
secrets:
  db_password: { environment: TAG, labels: [a=b] }
  cert.pem: { file: ./cert.pem, name: "cert-${TAG}" }
  shared: { external: true, name: shared_key }
configs:
  nginx.conf: { file: ./nginx.conf, template_driver: golang }
  page: { content: "<h1>${TAG}</h1>" }
  theirs: { external: true }
  x-note: anything
