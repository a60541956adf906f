FROM base
ENV A=a#b B="x # y"
RUN echo "a # b" > /f
