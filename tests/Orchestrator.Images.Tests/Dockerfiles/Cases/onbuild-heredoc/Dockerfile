FROM base AS template
ONBUILD COPY <<EOF /file
text
EOF
FROM template
