FROM base
RUN cat <<EOF > /file
a $PATH
EOF
ENV A=1
