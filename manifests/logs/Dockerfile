# rsyslog and its module for Docker's API come from Debian's packages.
ARG BASE=debian:13
FROM $BASE
RUN apt-get update && apt-get install -y --no-install-recommends rsyslog rsyslog-docker && rm -rf /var/lib/apt/lists/*
CMD ["rsyslogd", "-n"]
