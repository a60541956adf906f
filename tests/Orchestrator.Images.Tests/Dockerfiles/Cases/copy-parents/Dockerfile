FROM base
COPY --parents ./x/a.txt ./y/./b.txt /parents/
