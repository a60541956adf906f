#!/usr/bin/env bash
# One of two workers has a CDI file with two GPUs. Services ask for them in each way, and so does Docker's socket.
# Right: each container has its devices, the mount, the variable and the hook's work, as with podman.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
on agent2 sh -c 'mkdir -p /etc/cdi; cat >/etc/cdi/gpus.yaml' <"$root/integration/cases/devices/gpus.yaml"
lab restart agent2
within 30 "orc node ls -o json | holds 'any(.description.genericResources.gpu == \"2\")'" || wrong "no GPU is found"
asks() { echo "$idle, deploy: { replicas: $1, resources: { reservations: { devices: [{ $2 }] } } }"; } # REPLICAS KEYS
apply <<END
services:
  counted: { $(asks 2 'driver: nvidia, count: 1, capabilities: [gpu, video]') }
  named: { $(asks 1 'device_ids: [GPU-bb], capabilities: [compute, utility]') }
  listed: { $idle, devices: [nvidia.com/gpu=all], environment: { DRIVER: own } }
END
probe='echo $(stat -c %n=%t:%T /dev/gpu*) $DRIVER $(cat /tmp/hook) $(grep -o "libgpu.so ro" /proc/self/mountinfo)'
common='/dev/gpuctl=1:3 7 linked libgpu.so ro'
[ "$(inside shop/listed "$probe")" = "/dev/gpu0=1:5 /dev/gpu1=1:7 $common" ] ||
  wrong "all GPUs are $(inside shop/listed "$probe")"
[ "$(inside shop/named "$probe")" = "/dev/gpu1=1:7 $common" ] || wrong "a UUID gives $(inside shop/named "$probe")"
counted=$(for slot in 1 2; do inside shop/counted.$slot 'ls /dev/gpu?'; done | sort | xargs)
[ "$counted" = "/dev/gpu0 /dev/gpu1" ] || wrong "two replicas have $counted"

enter /home/ann/blog
write <<<"services: { other: { $(asks 1 'count: 1, capabilities: [gpu]') } }"
said=$(orc apply --timeout 5s 2>&1) && wrong "another stack gets a GPU that is in use"
grep -q 'lacks 1 gpu' <<<"$said" || wrong "the wait has no reason: $(errors)"

socket=$(find "$LAB/agent2" -type s -name docker.sock | head -n 1)
api() { curl -fsS --unix-socket "$socket" -H 'Content-Type: application/json' "http://docker/$1" "${@:2}"; }
must api 'containers/create?name=one' -d "$(jq -n --arg image "$box" --arg probe "$probe" '{Image: $image, Tty: true,
  Cmd: ["sh", "-c", $probe], HostConfig: {DeviceRequests: [{Count: 1, Capabilities: [["gpu"]], Options: {}}]}}')"
as_before api containers/one/start -X POST
must api containers/one/wait -X POST
[ "$(api 'containers/one/logs?stdout=1' | tr -d '\r')" = "/dev/gpu0=1:5 $common" ] || wrong "--gpus 1 gives no GPU"
right "counts, UUIDs, CDI names and Docker's socket give the devices, mounts, variables and hooks of the file"
