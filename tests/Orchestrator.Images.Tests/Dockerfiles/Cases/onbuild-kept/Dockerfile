FROM base
ONBUILD COPY . /app
ONBUILD RUN echo a > /a
