name: shop
services:
  plain:
    image: a:1
    x-orc-update: true
  still:
    image: a:1
    x-orc-update: false
  nightly:
    image: a:1
    x-orc-update: {min_age: 0s, every: 6h, window: "* 2-4 * * sun"}
  pinned:
    image: a:1@sha256:0000000000000000000000000000000000000000000000000000000000000000
    x-orc-update: {min_age: 1w, rehearse: true}
