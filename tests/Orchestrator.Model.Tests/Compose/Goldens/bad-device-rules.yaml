# The kernel takes "a" for everything, whatever is written after it.
services:
  a: { image: x, device_cgroup_rules: ["a 8:0 r", "a *:* r", "c 1:3 rwm"] }
