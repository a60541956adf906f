FROM base
COPY --exclude=*.log --exclude=sub/** . /app/
