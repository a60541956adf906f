FROM base
RUN <<EOF
# a comment of the shell
echo a > /a

EOF
