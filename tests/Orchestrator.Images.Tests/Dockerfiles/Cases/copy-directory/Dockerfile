FROM base
COPY src /app/
