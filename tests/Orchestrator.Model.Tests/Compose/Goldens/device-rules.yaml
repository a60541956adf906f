services:
  a: { image: x, device_cgroup_rules: ["a *:* rwm"] }
