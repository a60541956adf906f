services: { a: !vault x, b: { image: !!str 5 } }
