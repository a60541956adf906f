name: shop
services:
  web:
    image: web
    x-orc-isolation: user
    x-orc-egress: &outside [api.example.com:443, "*.example.org", 192.0.2.0/24, "[2001:db8::1]:443"]
    pre_start: [{ command: migrate }]
  side: { image: side, network_mode: "service:web", x-orc-isolation: user, x-orc-egress: *outside }
  agent: { image: agent, runtime: runsc, x-orc-egress: [] }
  plain: { image: plain, x-orc-isolation: none, privileged: true }
