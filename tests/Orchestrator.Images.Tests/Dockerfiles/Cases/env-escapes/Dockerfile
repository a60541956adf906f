FROM base
ENV A=\$HOME B="\$HOME" C="a\nb" D=a\"b E="tab\\t"
