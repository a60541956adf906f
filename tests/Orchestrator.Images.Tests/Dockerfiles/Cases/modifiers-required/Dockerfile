FROM base
ENV SET=value EMPTY=
ENV A=${SET:?missing} B=${EMPTY?missing}
