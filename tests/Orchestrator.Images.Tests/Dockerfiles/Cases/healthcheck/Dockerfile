FROM base
HEALTHCHECK --interval=1m30s --timeout=500ms --start-period=5s --start-interval=1s --retries=5 CMD test -f /etc/passwd
