FROM base AS one
ARG A=1
FROM one
ENV B=${A:-unset}
