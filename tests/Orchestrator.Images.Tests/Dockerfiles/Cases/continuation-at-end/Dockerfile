FROM base
RUN echo end > /end \
