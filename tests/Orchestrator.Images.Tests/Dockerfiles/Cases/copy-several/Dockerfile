FROM base
WORKDIR /app
COPY a b ./
COPY a b dir
