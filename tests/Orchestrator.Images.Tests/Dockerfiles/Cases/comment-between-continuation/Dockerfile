FROM base
RUN echo a > /a && \
    # a comment between the lines
    echo b > /b && \

    echo c > /c
