after() { orc stack deny shop network:proxy 'image:ghcr.io/acme/*'; }
