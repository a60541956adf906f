FROM base
WORKDIR /srv
COPY a .
COPY a b/../c
COPY a sub/
