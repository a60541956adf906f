FROM base
RUN --network=none echo a > /a
