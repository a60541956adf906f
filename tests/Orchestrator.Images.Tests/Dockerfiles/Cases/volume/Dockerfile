FROM base
VOLUME /data /logs
VOLUME ["/with blank"]
