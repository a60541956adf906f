FROM base
RUN ["/bin/sh", "-c", "echo \"a b\" > /a"]
