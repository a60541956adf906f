services:
  web:
    image: web:1
    expose: [9000, 8080]
    deploy:
      labels:
        - traefik.enable=true
        - traefik.http.routers.plain.rule=Host(`a.test`, `b.test`)
        - traefik.http.routers.plain.middlewares=secure
        - traefik.http.middlewares.secure.redirectscheme.scheme=https
        - traefik.http.routers.web.rule=Host(`a.test`) || Host(`b.test`)
        - traefik.http.routers.web.tls.certresolver=le
        - traefik.http.routers.web.middlewares=login,key
        - traefik.http.middlewares.login.basicauth.users=ops:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=
        - traefik.http.middlewares.key.headers.customrequestheaders.X-Api-Key=hidden
  half:
    image: web:1
    expose: [80]
    labels:
      traefik.http.routers.public.rule: Host(`c.test`)
      traefik.http.routers.admin.rule: Host(`c.test`) && PathPrefix(`/admin`)
      traefik.http.routers.admin.middlewares: sso@file
  db:
    image: db:1
    labels: {traefik.enable: "false"}
