FROM base
COPY *.txt doc?.md /docs/
