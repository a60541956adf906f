#cloud-config
# A worker, on Debian. Put the packages on a web server of yours. Replace its address, the token for agents, and the
# address of a server. Programs on the new machine can often read this file, and anybody with the token can join.
write_files:
  - path: /etc/orchestrator/token
    permissions: "0600"
    content: ORC-1-agent-...
  - path: /etc/orchestrator/agent.env
    content: |
      ORCD_FLAGS=--join 10.99.0.1:4600 --token-file /etc/orchestrator/token
runcmd:
  - [mkdir, -p, /var/tmp/orchestrator]
  - [sh, -ec, 'cd /var/tmp/orchestrator && for package in orchestrator orchestrator-cli; do
      /usr/lib/apt/apt-helper download-file http://10.99.0.254/${package}_0.8.0_$(dpkg --print-architecture).deb
      $package.deb; done']
  # The package has an agent.env of its own, which must not replace the one above.
  - [sh, -ec, 'DEBIAN_FRONTEND=noninteractive apt-get install -y -o Dpkg::Options::=--force-confold
      /var/tmp/orchestrator/*.deb']
  - [systemctl, enable, --now, orcd-agent]
