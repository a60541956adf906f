FROM base
COPY "a file" /b
