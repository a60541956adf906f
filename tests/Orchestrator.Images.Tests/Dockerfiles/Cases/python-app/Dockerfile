FROM base AS deps
WORKDIR /app
COPY requirements.txt .
RUN cat requirements.txt > installed

FROM deps
COPY . .
ENV PYTHONUNBUFFERED=1
EXPOSE 5000
CMD ["python", "app.py"]
