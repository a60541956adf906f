FROM base
RUN --mount=type=tmpfs,target=/t,size=64m --mount=type=ssh echo a > /a
