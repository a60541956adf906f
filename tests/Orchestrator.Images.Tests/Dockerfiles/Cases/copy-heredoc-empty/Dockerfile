FROM base
COPY <<EOF /empty
EOF
