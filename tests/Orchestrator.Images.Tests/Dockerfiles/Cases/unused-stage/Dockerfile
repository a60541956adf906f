FROM base AS unused
RUN exit 1
FROM base AS used
RUN echo a > /a
FROM base
COPY --from=used /a /a
