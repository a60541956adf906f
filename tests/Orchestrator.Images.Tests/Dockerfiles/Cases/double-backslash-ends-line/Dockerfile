FROM base
ENV A=x\\
ENV B=y
