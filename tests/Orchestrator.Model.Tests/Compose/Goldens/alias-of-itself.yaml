services: { a: &a { image: x, labels: *a } }
