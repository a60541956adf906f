FROM --platform=$BUILDPLATFORM base AS build
RUN echo a > /a
FROM base
COPY --from=build /a /a
