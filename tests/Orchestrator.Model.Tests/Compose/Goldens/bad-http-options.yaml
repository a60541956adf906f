services:
  web:
    image: web:1
    x-orc-http:
      - host: a.test
        port: 80
        allow:
          - 10.0.0.0/8
          - 10.0.0.0/33
          - "10.1"
          - office
        request_headers:
          X-A: "one\r\nX-Admin: yes"
          Content-Length: "0"
          X B: c
        rewrite: {pattern: "(a)\\1", to: /b}
        redirect: www.example.com
        strip_prefix: api
        cors: {origins: ["https://b.test/"]}
        forward_auth: http://ops:hidden@auth/
        sticky: {same_site: sometimes}
        backend_tls: {name: inner}
        rate_limit: {per: 2d}
      - {host: b.test, port: 80, basic_auth: "${EMPTY}", allow: [], forward_auth: {copy_headers: [User]}}
      - {host: c.test, port: 80, basic_auth: nowhere}
      - {host: d.test, port: 80, basic_auth: plain}
      - {host: e.test, port: 80, basic_auth: "ops:hidden", max_body: much, scheme: ftp, compres: true}
secrets:
  plain: {environment: TAG}
