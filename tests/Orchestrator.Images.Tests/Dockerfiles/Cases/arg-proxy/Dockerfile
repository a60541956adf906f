FROM base
RUN echo a > /a
