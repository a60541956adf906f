# Sourced by peers.sh: Orchestrator. Its warm-up brings the image to all workers.
# shellcheck disable=SC2154,SC2034 # rows.sh describes the shared variables.
ours_start() {
  local host token
  export ORC_CONTEXT=$dir/control/lib/orchestrator/admin.json
  list=(orc ps many)
  note_version orc --version
  daemon control orcd server --data-dir /var/lib/orchestrator --advertise 10.99.0.1 --insecure-registry "$registry"
  await 60 'orc cluster info'
  token=$(orc cluster info --tokens -o json | jq -r '.. | .agentToken? // empty')
  for host in "${workers[@]}"; do
    daemon "$host" orcd agent --data-dir /var/lib/orchestrator --join 10.99.0.1:4600 --token "$token" \
      --insecure-registry "$registry"
  done
  await 60 '[ "$(orc node ls -o json | grep -c NODE_READY)" = 3 ]'
}

ours_submit() {
  cat >"$dir/$1.yaml" <<END
name: $1
services:
  $1: {image: "$image", environment: {SERVICE: $1, RELEASE: "$3"}, ports: [${4:+\"$4:80\"}], deploy: {replicas: $2}}
END
  orc apply -f "$dir/$1.yaml" --detach
}

ours_remove() { orc stack rm "$1"; }
ours_running() { orc ps "$1" | grep -cw running; }
