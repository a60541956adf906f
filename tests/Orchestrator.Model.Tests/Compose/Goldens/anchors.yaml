x-a: &a { image: a, user: "1", labels: { of: a } }
x-b: &b { image: b, hostname: b }
services:
  one: { <<: *a, user: "2" }
  two: { <<: [*a, *b] }
  three: *b
