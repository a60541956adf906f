FROM base
COPY --link a /a
