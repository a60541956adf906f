#!/usr/bin/env bash
# Sends bad requests to the Docker API, and tries its second socket and checkpoints. The machine in DIR is up.
#   faults.sh DIR
set -euo pipefail
dir=${1:?usage: faults.sh DIR}
. "$(dirname "$0")/common.sh"

ask() { curl -s -m 20 -w '%{http_code} %{content_type}' --unix-socket "$socket" "http://docker$1" "${@:2}"; }
answers() { says "^.\"message\":\".*$2.*$1 application/json$" ask "${@:3}"; } # STATUS WORDS PATH FLAG...
restart_with() { machine stop; ORC_MACHINE_FLAGS=$* machine start; }
count_of() { ls "/proc/$(<"$dir/orcd.pid")/$1" | wc -l; }
is_at_most() { count_of "$1"; [ "$(count_of "$1")" -le "$2" ]; }
has_counted() { [ "$(docker logs counts | wc -l)" -gt "$1" ]; }

docker run -d -i --name runs $image cat
docker create -i --name waits $image cat
answers 404 "page not found" /nothing
answers 400 "too new" /v1.99/info
answers 400 "too old" /v1.23/info
says runs ask /v1.24/containers/json
answers 400 "invalid JSON" /containers/create -d '{"Image":'
answers 400 "HostConfig.Memory" /containers/create -d "{\"Image\":\"$image\",\"HostConfig\":{\"Memory\":\"much\"}}"
head -c 5000000 /dev/zero | answers 413 "too large" /containers/create --data-binary @-
says '"error":"unexpected EOF.*200 application/json$' ask /images/load -d "no archive"
answers 400 "h2c" /session -X POST

descriptors=$(count_of fd) threads=$(count_of task)
python3 "$root/integration/docker/broken-attach.py" "$socket" 10000 runs waits missing
patience=60 await "release of descriptors" is_at_most fd $((descriptors + 10))
patience=60 await "end of threads" is_at_most task $((threads + 5))
echo "descriptors: $descriptors, then $(count_of fd); threads: $threads, then $(count_of task)"
# These clients leave right before the start, so no regular look has noticed it.
python3 "$root/integration/docker/broken-attach.py" "$socket" 1000 waits
echo alive | prints alive docker start -ai waits

docker run -d --name counts $image sh -c 'while :; do echo $((i += 1)); sleep 0.1; done'
await "count" has_counted 2
docker checkpoint create counts first
says first docker checkpoint ls counts
saved=$(docker logs counts | wc -l)
docker start --checkpoint first counts
await "further count" has_counted $((saved + 2))
prints "" awk '$1 != NR' <(docker logs counts)
docker checkpoint rm counts first

echo "of Docker" >"$dir/taken.sock"
restart_with --docker-socket "$dir/taken.sock"
prints "of Docker" cat "$dir/taken.sock"
restart_with --docker-socket "$dir/second.sock"
socket=$dir/second.sock docker rm -f runs waits counts
