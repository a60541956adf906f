FROM base
COPY hello /greeting
