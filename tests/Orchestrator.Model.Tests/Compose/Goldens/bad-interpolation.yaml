services:
  web:
    image: "app:${VERSION:?write VERSION=... into .env}"
    user: "${EMPTY:?}"
    hostname: ${X/a/b}
    labels:
      a: ${
      b: "${1}"
      c: ${UNCLOSED
      d: ${A:-${B:?}}
