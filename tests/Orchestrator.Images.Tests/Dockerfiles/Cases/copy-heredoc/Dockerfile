FROM base
ENV NAME=world
COPY <<EOF /greeting
hello $NAME "quoted" 'too'
EOF
COPY <<'EOF' /raw
hello $NAME \n
EOF
