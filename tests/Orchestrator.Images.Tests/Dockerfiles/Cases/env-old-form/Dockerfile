FROM base
ENV NAME a value   with blanks
ENV QUOTED "a b"
