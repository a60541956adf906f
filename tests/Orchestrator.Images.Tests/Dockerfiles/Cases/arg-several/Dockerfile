FROM base
ARG A=1 B C="3 4"
ENV X=$A$B$C
