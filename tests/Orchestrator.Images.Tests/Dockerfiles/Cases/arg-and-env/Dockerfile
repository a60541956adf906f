FROM base
ENV A=variable
ARG A
ENV B=$A
RUN echo $A > /a
