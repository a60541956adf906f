FROM base
ENV DIR=/opt/app
WORKDIR $DIR/bin
WORKDIR "/with blank"
