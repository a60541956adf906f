services:
  web: [unclosed
