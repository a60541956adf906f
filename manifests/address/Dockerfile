# keepalived has no official image, so it comes from Debian's package.
ARG BASE=debian:13
FROM $BASE
RUN apt-get update && apt-get install -y --no-install-recommends keepalived busybox && rm -rf /var/lib/apt/lists/*
CMD ["keepalived", "--dont-fork", "--log-console", "--vrrp"]
