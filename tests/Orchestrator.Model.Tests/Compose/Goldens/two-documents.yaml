services: { a: { image: x } }
---
services: {}
--- 
- no mapping
