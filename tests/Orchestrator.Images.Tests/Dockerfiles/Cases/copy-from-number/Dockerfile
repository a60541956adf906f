FROM base
RUN echo a > /a
FROM base
COPY --from=0 /a /b
