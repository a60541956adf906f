FROM base
ARG A=1
ENV B=2
USER 1000:1000
WORKDIR /tmp
RUN echo $A $B > file
