#!/usr/bin/env bash
# A hundred short runs log to a real rsyslog, which is away at first. Other services use UDP, TLS and journald.
# Right: each line arrives once, also across a restart of the agent, and `orc logs` still works.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
need rsyslogd journalctl openssl socat
cluster 1
cat >"$work/rsyslog.conf" <<END
module(load="imtcp")
module(load="imudp")
input(type="imtcp" address="10.99.0.254" port="514")
input(type="imudp" address="10.99.0.254" port="514")
template(name="plain" type="string" string="%syslogfacility-text%.%syslogseverity-text% %app-name% %msg%\n")
action(type="omfile" file="$work/received" template="plain")
END
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=logs -days 1 \
  -addext subjectAltName=IP:10.99.0.254 -keyout "$work/key.pem" -out "$LAB/agent1/ca.pem" 2>/dev/null
! on agent1 test -e /run/systemd/journal/socket || missing "the worker sees the journal of this machine"
on agent1 sh -c 'mkdir -p /run/systemd/journal; echo 0123456789abcdef0123456789abcdef >/etc/machine-id'
on agent1 /lib/systemd/systemd-journald </dev/null >/dev/null 2>&1 &
on client socat -u "OPENSSL-LISTEN:6514,bind=10.99.0.254,fork,verify=0,cert=$LAB/agent1/ca.pem,key=$work/key.pem" \
  "OPEN:$work/secure,creat,append" </dev/null >/dev/null 2>&1 &
counts="$base, command: [sh, -c, 'for n in \$\$(seq 9999); do echo tick \$\$n; sleep 0.1; done']"
apply <<END
services:
  steady: { $counts, logging: { driver: syslog, options: { syslog-address: "tcp://10.99.0.254" } } }
  quick:
    { $counts, logging: { driver: syslog, options: { syslog-address: "udp://10.99.0.254:514",
      syslog-facility: local3, syslog-format: rfc3164, tag: "by-{{.Name}}" } } }
  secure:
    { $counts, logging: { driver: syslog,
      options: { syslog-address: "tcp+tls://10.99.0.254", syslog-tls-ca-cert: $LAB/agent1/ca.pem } } }
  local: { $counts, logging: { driver: journald } }
END
short() { orc run --rm --service shop/steady sh -c "echo out of $1; echo error of $1 >&2" >/dev/null 2>&1; }
five() { local n pids=(); for n in 1 2 3 4 5; do short "run$1-$n" & pids+=($!); done; wait "${pids[@]}"; }
for round in 1 2 3 4; do five $round; done
on client rsyslogd -n -f "$work/rsyslog.conf" -i "$work/rsyslog.pid" </dev/null >/dev/null 2>&1 &
for round in $(seq 5 20); do five "$round"; done
count() { grep -cE "$1" "$work/received"; }
within 20 '[ "$(count "^daemon.info shop_steady@.* out of run")$(count "^daemon.err .* error of run")" = 100100 ]' &&
  [ "$(grep -o '[a-z]* of run.*' "$work/received" | sort -u | wc -l)" = 200 ] ||
  wrong "rsyslog has $(count ' of run') of 200 lines: $(tail -n 3 "$work/received" | one_line)"

lab restart agent1
within 30 'orc logs --tail 1 shop/steady | grep tick' || wrong "orc logs does not work"
last=$(orc logs --tail 1 --no-prefix shop/steady | cut -d' ' -f2)
within 20 "grep 'shop_steady.1 tick $((last + 5))$' $work/received" || wrong "no line arrives after the restart"
diff <(seq "$last") <(grep -oP 'shop_steady.1 tick \K.*' "$work/received" | head -n "$last") >"$work/diff" ||
  wrong "lines are missing or doubled: $(one_line <"$work/diff")"
[ "$(count '^local3.info by-shop_quick.1 +tick')" -gt 0 ] || wrong "nothing has arrived by UDP"
grep -qE '[0-9]+ <30>1 [^ ]+ agent1 shop_secure.1 [0-9]+ - - tick 1[0-9]' "$work/secure" ||
  wrong "nothing has arrived by TLS: $(orc node ls 2>&1 | one_line)"
[ "$(on agent1 journalctl -q -o cat CONTAINER_NAME=shop_local.1 | head -n 2 | tr '\n' ,)" = "tick 1,tick 2," ] ||
  wrong "the journal has $(on agent1 journalctl -n 3 2>&1 | one_line)"
right "rsyslog has all lines of 100 short runs, and UDP, TLS and journald get theirs"
