# The reader has a Dockerfile, and knows the addresses of the servers.
SERVERS=10.99.0.1,10.99.0.2
printf 'FROM %s/web:3\nSTOPSIGNAL SIGKILL\n' "$REGISTRY" >Dockerfile
