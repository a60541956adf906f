name: shop
services:
  a:
    image: a:1
    x-orc-update: {min_age: 400d, every: 1s, window: "@daily", follow: minor}
  b:
    image: b:1
    x-orc-update: {window: "* 25 * * *"}
  c:
    image: c:1
    x-orc-update: {window: "* * 30 feb *"}
  d:
    image: d:1
    x-orc-update: {time_zone: Europe/Berlin}
  e:
    image: e:1
    pull_policy: never
    x-orc-update: true
  f:
    image: f:1
    x-orc-update: weekly
