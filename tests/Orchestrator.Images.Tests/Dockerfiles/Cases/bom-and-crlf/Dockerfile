FROM base
RUN echo a > /a && \
    echo b > /b
ENV A=1 B=2
