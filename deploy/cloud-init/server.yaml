#cloud-config
# The first server of a cluster, on Debian. Put the packages on a web server of yours, and replace its address.
runcmd:
  - [mkdir, -p, /var/tmp/orchestrator]
  - [sh, -ec, 'cd /var/tmp/orchestrator && for package in orchestrator orchestrator-cli; do
      /usr/lib/apt/apt-helper download-file http://10.99.0.254/${package}_0.8.0_$(dpkg --print-architecture).deb
      $package.deb; done']
  - [sh, -ec, 'DEBIAN_FRONTEND=noninteractive apt-get install -y /var/tmp/orchestrator/*.deb']
  - [systemctl, enable, --now, orcd-server]
# `orc cluster info --tokens` on this machine then prints the token for agent.yaml.
