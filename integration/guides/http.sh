secrets=()
before() {
  case $1 in
    *acme-root=ca.pem*)
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=ca -keyout key.pem \
        -out ca.pem 2>/dev/null
      ;;
    *acme-dns=*) echo RFC2136_NAMESERVER=10.99.0.254 >dns.env; secrets+=(acme-dns=) ;;
    *acme-eab=*) echo c2VjcmV0LXNlY3JldC1zZWNyZXQ >secret.txt; secrets+=(acme-eab=) ;;
  esac
}
after() { orc cluster set acme-directory= acme-root= acme-email= "${secrets[@]}"; }
