FROM base AS one
ARG A=1
RUN echo $A > /a
FROM base
ENV B=${A:-unset}
