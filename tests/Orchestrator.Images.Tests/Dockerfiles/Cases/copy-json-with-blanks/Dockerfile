FROM base
COPY ["a file", "/dir with blank/"]
