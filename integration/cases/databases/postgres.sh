# Sourced after lib.sh by the cases that run Debian's PostgreSQL as the service db of the stack shop.
# shellcheck shell=bash disable=SC2034,SC2154
postgres=$registry/postgres:17
# The keys of that service, and those of a client.
server="image: '$postgres', stop_signal: SIGINT, secrets: [password], environment: { POSTGRES_PASSWORD_FILE: \
  /run/secrets/password }, healthcheck: { test: pg_isready -h 127.0.0.1, start_interval: 200ms, start_period: 60s }"
client="image: '$postgres', init: true, stop_grace_period: 1s, secrets: [password]"
# The beginning of a client's command.
psql='PGPASSWORD=$$(cat /run/secrets/password) psql -h db -U postgres -v ON_ERROR_STOP=1 -At'

postgres_cluster() { # WORKERS [SERVERS]
  "$root/scripts/images.sh" postgres >/dev/null
  cluster "$@"
  cp "$root/.cache/images/postgres.tar" "$work/postgres.tar"
  tar -C "$root/integration" --owner=0 --group=0 -rf "$work/postgres.tar" ./postgres-entrypoint.sh
  must lab push postgres:17 "$work/postgres.tar" --entrypoint /postgres-entrypoint.sh --cmd postgres \
    --env PATH=/usr/lib/postgresql/15/bin:/usr/bin:/bin
}
sql() { orc exec "${2:-shop}/db" -- psql -h 127.0.0.1 -U postgres -Atc "$1"; } # TEXT [STACK]
has_no_copy() { ! { orc preview ls; orc volume ls; orc ps; } | grep -q rehearsal; }

# mail_server takes mails and webhooks at port 2525 outside the cluster, and notes them in $work/mails.
mail_server() {
  touch "$work/mails"
  "$root/integration/lab.sh" run "$LAB" client perl -MIO::Socket::INET -e '
    my $socket = IO::Socket::INET->new(LocalAddr => "10.99.0.254:2525", Listen => 9, ReuseAddr => 1) or die;
    $| = 1;
    while (my $peer = $socket->accept) {
      my $text = "";
      while (sysread $peer, $text, 9999, length $text) { last if $text =~ /^mail .*\n|\}\s*(0\s*)?\z/ }
      print "$text\n";
      print $peer "HTTP/1.0 200 OK\r\n\r\n";
    }
  ' </dev/null >>"$work/mails" 2>/dev/null &
  helper_pid=$!
}
# The keys of a service that sends a mail each second, with the name of its preview.
mailer="$base, command: [sh, -c, 'while :; do echo mail \$\${ORC_PREVIEW:-production} | nc -w 1 10.99.0.254 2525; \
  sleep 1; done']"
check_mails() {
  grep -q '^mail production' "$work/mails" || missing "production sends no mail"
  ! grep '^mail ' "$work/mails" | grep -qv production || wrong "a copy has sent a mail"
}
