FROM base
RUN echo $((1 << 3)) $((1<<2)) > /number
