FROM base AS first
ENV A=1
FROM base AS second
ENV A=2
