services:
  phone: { image: shop:5, ports: ["5060:5060/sctp", "1:2/icmp", "1-3:5-6"] }
