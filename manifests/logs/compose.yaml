# Sends the logs of all containers to a syslog server. SYSLOG_HOST must be set where the file is applied.
# The cluster's owner allows that with `orc stack allow logs docker:read`.
name: logs

services:
  collector:
    build: { context: ., args: [BASE] }
    hostname: "{{.Node.Hostname}}"
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock
    configs:
      - { source: rsyslog, target: /etc/rsyslog.conf }
    deploy:
      mode: global
      resources:
        limits: { memory: 128M }

configs:
  rsyslog:
    content: |
      # It looks for new containers each second, and misses those that end sooner.
      module(load="imdocker" PollingInterval="1")
      template(name="line" type="string"
               string="<%pri%>1 %timestamp:::date-rfc3339% %$$myhostname% %$$!metadata!Names:1:48% - - - %msg%\n")
      # The queue keeps the lines while the server is away, so no container waits for it.
      action(type="omfwd" protocol="tcp" template="line"
             target="${SYSLOG_HOST:?the name of your syslog server}" port="${SYSLOG_PORT:-514}"
             queue.type="LinkedList" queue.size="20000" action.resumeRetryCount="-1" action.resumeInterval="5")
