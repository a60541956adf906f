# Two GPUs that are harmless devices. All podman and Docker releases with CDI can read this version.
cdiVersion: 0.5.0
kind: nvidia.com/gpu
containerEdits:
  env: [DRIVER=7]
  deviceNodes: [{ path: /dev/gpuctl, hostPath: /dev/null }]
  mounts: [{ hostPath: /etc/cdi/gpus.yaml, containerPath: /usr/lib/libgpu.so, options: [ro, nosuid, nodev, bind] }]
  hooks:
    - hookName: startContainer
      path: /bin/sh
      args: [sh, -c, 'echo linked >/tmp/hook']
devices:
  - { name: "0", containerEdits: { deviceNodes: [{ path: /dev/gpu0, hostPath: /dev/zero }] } }
  - { name: GPU-aa, containerEdits: { deviceNodes: [{ path: /dev/gpu0, hostPath: /dev/zero }] } }
  - { name: "1", containerEdits: { deviceNodes: [{ path: /dev/gpu1, hostPath: /dev/full }] } }
  - { name: GPU-bb, containerEdits: { deviceNodes: [{ path: /dev/gpu1, hostPath: /dev/full }] } }
  - name: all
    containerEdits:
      deviceNodes: [{ path: /dev/gpu0, hostPath: /dev/zero }, { path: /dev/gpu1, hostPath: /dev/full }]
