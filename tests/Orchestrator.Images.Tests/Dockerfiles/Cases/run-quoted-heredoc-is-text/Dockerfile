FROM base
RUN echo "<<EOF" > /text
