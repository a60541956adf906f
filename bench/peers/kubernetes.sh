# Sourced by peers.sh: Kubernetes with containerd, kube-proxy, and a bridge on each worker with static routes.
# shellcheck disable=SC2154,SC2034 # rows.sh describes the shared variables.

# The kubelet insists on settings of the whole machine. So it is shown files with its values in their place.
kubernetes_boot() {
  local pair
  for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    echo "${pair#*=}" >"/run/tmp/${pair##*/}"
    mount --bind "/run/tmp/${pair##*/}" "/proc/sys/${pair%=*}"
  done
}

certificate() { # FILE SUBJECT [EXTENSION]
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "$2" -CA "$dir/ca.crt" \
    -CAkey "$dir/ca.key" -addext basicConstraints=CA:FALSE ${3:+-addext "$3"} \
    -keyout "$dir/$1.key" -out "$dir/$1.crt" 2>/dev/null
  cat >"$dir/$1.conf" <<END
{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}],
 clusters: [{name: c, cluster: {server: "https://10.99.0.1:6443", certificate-authority: $dir/ca.crt}}],
 users: [{name: u, user: {client-certificate: $dir/$1.crt, client-key: $dir/$1.key}}]}
END
}

controller_manager() {
  daemon control kube-controller-manager --kubeconfig "$dir/manager.conf" --use-service-account-credentials \
    --service-account-private-key-file "$dir/accounts.key" --root-ca-file "$dir/ca.crt" --bind-address 127.0.0.1 \
    --flex-volume-plugin-dir /var/lib/flex "$@"
}

kubernetes_worker() { # HOST
  local n=${1#worker} other
  certificate "$1" "/O=system:nodes/CN=system:node:$1"
  mkdir -p "$dir/$1-cni" "$dir/certs.d/$registry"
  echo "[host.\"http://$registry\"]" >"$dir/certs.d/$registry/hosts.toml"
  cat >"$dir/$1-cni/10.conflist" <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
 "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "10.244.$n.0/24"}}]}
END
  cat >"$dir/$1-containerd.toml" <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$registry/pause:1"
restrict_oom_score_adj = true
cni = {bin_dir = "$cache/cni", conf_dir = "$dir/$1-cni"}
registry = {config_path = "$dir/certs.d"}
END
  cat >"$dir/kubelet-$1.yaml" <<END
---
{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, protectKernelDefaults: true, oomScoreAdj: 0,
 authentication: {x509: {clientCAFile: $dir/ca.crt}},
 clusterDNS: [10.96.0.10], clusterDomain: cluster.local, volumePluginDir: /var/lib/flex, failSwapOn: false,
 containerLogMaxSize: 500Mi, imageGCHighThresholdPercent: 100, evictionHard: {memory.available: 100Mi}}
END
  on "$1" sysctl -qw net.ipv4.ip_forward=1
  for other in 1 2 3; do [ $other = "$n" ] || on "$1" ip route add "10.244.$other.0/24" via "10.99.0.1$other"; done
  daemon "$1" containerd --config "$dir/$1-containerd.toml"
  await 30 "on $1 test -S /run/containerd/containerd.sock"
  daemon "$1" kubelet --config "$dir/kubelet-$1.yaml" --kubeconfig "$dir/$1.conf" --node-ip "$(address_of "$1")"
  # Without this limit of 0, kube-proxy would resize the conntrack table of the whole machine.
  daemon "$1" kube-proxy --kubeconfig "$dir/proxy.conf" --cluster-cidr 10.244.0.0/16 --conntrack-max-per-core 0 \
    --oom-score-adj 0
}

kubernetes_start() {
  local host
  export KUBECONFIG=$dir/admin.conf
  list=(kubectl get pods)
  note_version kubelet --version
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=ca -keyout "$dir/ca.key" \
    -out "$dir/ca.crt" 2>/dev/null
  daemon control etcd --data-dir /var/lib/etcd
  certificate api /CN=api subjectAltName=IP:10.99.0.1
  certificate accounts /CN=accounts
  certificate admin /O=system:masters/CN=admin
  certificate manager /CN=system:kube-controller-manager
  certificate scheduler /CN=system:kube-scheduler
  certificate proxy /CN=system:kube-proxy
  daemon control kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 10.99.0.1 \
    --tls-cert-file "$dir/api.crt" --tls-private-key-file "$dir/api.key" --client-ca-file "$dir/ca.crt" \
    --kubelet-client-certificate "$dir/admin.crt" --kubelet-client-key "$dir/admin.key" \
    --kubelet-preferred-address-types InternalIP \
    --authorization-mode Node,RBAC --enable-admission-plugins NodeRestriction --service-cluster-ip-range 10.96.0.0/16 \
    --service-account-issuer https://10.99.0.1:6443 --service-account-key-file "$dir/accounts.crt" \
    --service-account-signing-key-file "$dir/accounts.key"
  # The others wait for the API. Otherwise their pauses between attempts would count.
  await 180 "curl -sf --cacert $dir/ca.crt https://10.99.0.1:6443/readyz"
  controller_manager
  daemon control kube-scheduler --kubeconfig "$dir/scheduler.conf" --bind-address 127.0.0.1
  for host in "${workers[@]}"; do kubernetes_worker "$host"; done
  await 180 'api namespaces/default/serviceaccounts/default &&
    api nodes | jq -e "[.items[] | select(.spec.taints == null)] | length == 3"'
}

api() { # PATH
  curl -sf --cacert "$dir/ca.crt" --cert "$dir/admin.crt" --key "$dir/admin.key" "https://10.99.0.1:6443/api/v1/$1"
}

kubernetes_pull() {
  local name
  for name in web pause; do on "$1" ctr -n k8s.io images pull --plain-http "$registry/$name:1"; done
}

kubernetes_submit() {
  kubectl apply -f - <<END
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1}
spec:
  replicas: $2
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec: {containers: [{name: web, image: "$image", env: [{name: SERVICE, value: $1}, {name: RELEASE, value: "$3"}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: $1}
spec: {selector: {app: $1}, ports: [{port: 80${4:+, nodePort: $4}}]${4:+, type: NodePort}}
END
}

kubernetes_remove() { kubectl delete deployment,service "$1"; await 180 'api pods | jq -e ".items == []"'; }
kubernetes_running() { kubectl get pods -l "app=$1" | grep -c '1/1 *Running'; }
kubernetes_tune() { # on|off
  local pid flags=()
  [ "$1" = off ] || flags=(--kube-api-qps 500 --kube-api-burst 1000)
  pid=$(pgrep -f '^kube-controller-manager') # Only the lab's processes are visible here.
  kill "$pid"
  await 30 "! kill -0 $pid"
  controller_manager --leader-elect=false "${flags[@]}"
  kubectl delete serviceaccount default
  await 60 'api namespaces/default/serviceaccounts/default'
  sleep 3
}
