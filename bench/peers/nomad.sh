# Sourced by peers.sh: Nomad with its Docker driver.
# shellcheck disable=SC2154,SC2034 # rows.sh describes the shared variables.
nomad_start() {
  local host
  export NOMAD_ADDR=http://10.99.0.1:4646
  list=(nomad job allocs many)
  note_version nomad version
  # The denied fingerprinters would ask the metadata address of a cloud.
  cat >"$dir/all.hcl" <<END
data_dir = "/var/lib/nomad"
disable_update_check = true
consul {
  auto_advertise = false
  server_auto_join = false
  client_auto_join = false
}

client {
  servers = ["10.99.0.1"]
  network_interface = "eth0"
  reserved { reserved_ports = "30080-30081" }
  options = { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault" }
}
END
  daemon control nomad agent -config "$dir/all.hcl" -bind 10.99.0.1 -server -bootstrap-expect 1
  for host in "${workers[@]}"; do daemon "$host" dockerd --insecure-registry "$registry"; done
  # The clients wait for Docker and the leader. Otherwise their pauses between attempts would count.
  await 120 "curl -sf $NOMAD_ADDR/v1/status/leader | grep 4647"
  for host in "${workers[@]}"; do
    await 120 "on $host curl -sf --unix-socket /run/docker.sock http://localhost/_ping"
    daemon "$host" nomad agent -config "$dir/all.hcl" -bind "$(address_of "$host")" -client
  done
  await 120 "curl -sf $NOMAD_ADDR/v1/nodes |
    jq -e '[.[] | select(.Status == \"ready\" and .Drivers.docker.Healthy)] | length == 3'"
}

# Nomad balances no traffic, so Traefik follows its services. It runs only for the rows with requests.
nomad_front() {
  daemon worker1 traefik --global.checknewversion=false --global.sendanonymoususage=false \
    --entrypoints.web.address=:30080 --entrypoints.one.address=:30081 --providers.nomad.watch=true \
    --providers.nomad.endpoint.address="$NOMAD_ADDR" --providers.providersthrottleduration=100ms
}

nomad_pull() { on "$1" docker pull "$image"; }
nomad_submit() {
  nomad job run -detach - <<END
job "$1" {
  group "$1" {
    count = $2
    network {
      port "http" { to = 80 }
    }
    service {
      name = "$1"
      provider = "nomad"
      port = "http"
      tags = ["traefik.http.routers.$1.entrypoints=$1", "traefik.http.routers.$1.rule=PathPrefix(\`/\`)"]
    }
    task "web" {
      driver = "docker"
      config {
        image = "$image"
        ports = ["http"]
      }
      env {
        SERVICE = "$1"
        RELEASE = "$3"
      }
      ${nomad_tuning:-}
    }
  }
}
END
}

nomad_remove() { nomad job stop -detach -purge "$1"; await_no_containers; }
nomad_running() { nomad job allocs "$1" | grep -c 'run  *running'; }
nomad_tune() { nomad_tuning=; [ "$1" = off ] || nomad_tuning='logs { disabled = true }'; }
