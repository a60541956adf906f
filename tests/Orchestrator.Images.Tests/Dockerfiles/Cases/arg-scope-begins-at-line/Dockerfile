FROM base
ENV A=${user:-before}
ARG user
ENV B=$user
