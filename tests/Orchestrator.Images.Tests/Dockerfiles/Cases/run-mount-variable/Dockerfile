FROM base
ARG DIR=/data
RUN --mount=type=cache,target=${DIR}/cache echo a > /a
