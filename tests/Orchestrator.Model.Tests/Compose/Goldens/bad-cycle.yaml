services:
  a: { image: x, depends_on: [b] }
  b: { image: x, depends_on: { c: { condition: service_healthy } } }
  c: { image: x, depends_on: [b] }
