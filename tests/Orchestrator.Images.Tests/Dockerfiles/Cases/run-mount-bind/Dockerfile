FROM base AS files
RUN echo a > /a
FROM base
RUN --mount=target=/ctx --mount=type=bind,from=files,source=/a,target=/b cat /ctx/hello /b > /c
