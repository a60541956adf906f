FROM base as Build
RUN echo x > /x
FROM base
COPY --from=build /x /y
