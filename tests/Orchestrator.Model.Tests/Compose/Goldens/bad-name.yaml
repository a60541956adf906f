services: {}
name: "**"
