FROM base
ARG OWNER=1000:1000
COPY --chown=$OWNER --chmod=0640 a /a
COPY --chmod=u+x a /b
