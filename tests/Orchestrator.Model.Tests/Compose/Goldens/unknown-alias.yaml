x-a: *later
services: { a: &later { image: x } }
