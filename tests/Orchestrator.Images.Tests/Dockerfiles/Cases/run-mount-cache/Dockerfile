FROM base
WORKDIR /src
RUN --mount=type=cache,target=/var/cache/app --mount=type=cache,id=x,target=rel,sharing=locked,mode=0700,uid=1 echo a > /a
