FROM base
HEALTHCHECK CMD ["test", "-f", "/etc/passwd"]
