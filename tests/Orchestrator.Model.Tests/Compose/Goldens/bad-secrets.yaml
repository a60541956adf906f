services:
  web:
    image: x
    secrets:
      - nowhere
      - { target: /a }
      - { source: none, mode: 999, uid: www-data }
      - { source: none, mode: 0 }
    configs: strange
secrets:
  none: {}
  two: { file: ./cert.pem, environment: TAG }
  inline: { content: secret }
  driven: { driver: vault, environment: TAG }
  missing: { file: ./missing }
  unset: { environment: NOT_SET }
  theirs: { external: true, file: ./cert.pem }
  "a b": { environment: TAG }
configs:
  strange: { file: ./strange.conf, template_driver: golang }
  other: { content: x, template_driver: jinja }
