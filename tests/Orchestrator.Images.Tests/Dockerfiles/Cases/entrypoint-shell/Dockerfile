FROM base
ENTRYPOINT exec sleep 5
