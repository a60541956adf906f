FROM base
RUN [ -d /tmp ] && echo yes > /a
