# One IP address that moves to another worker when its machine fails. FLOATING_IP must be set where the file is applied.
name: address

services:
  keepalived:
    build: { context: ., args: [BASE] }
    network_mode: host
    cap_add: [NET_ADMIN, NET_RAW]
    configs:
      - { source: keepalived, target: /etc/keepalived/keepalived.conf }
    deploy:
      mode: global

configs:
  keepalived:
    content: |
      global_defs {
        enable_script_security
      }
      # A node without its agent has outdated routes, so it gives the address up.
      vrrp_script agent {
        script "/usr/bin/busybox nc -w 1 127.0.0.1 4602 -e /bin/true"
        user root
        interval 2
        fall 3
      }
      vrrp_instance front {
        state BACKUP
        # A machine that returns leaves the address where it is.
        nopreempt
        interface ${INTERFACE:-eth0}
        # No other VRRP router in the network may have this number.
        virtual_router_id ${ROUTER_ID:-51}
        track_script {
          agent
        }
        virtual_ipaddress {
          ${FLOATING_IP:?a free address in the network of the workers}/32
        }
      }
