FROM base
RUN --mount=type=secret,id=token --mount=type=secret,id=key,env=KEY --mount=type=secret,id=k,target=/k,required=true,mode=0400 true
