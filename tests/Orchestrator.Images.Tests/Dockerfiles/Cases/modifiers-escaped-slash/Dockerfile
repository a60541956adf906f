FROM base
ENV V=a/b/c
ENV A=${V//\//-}
