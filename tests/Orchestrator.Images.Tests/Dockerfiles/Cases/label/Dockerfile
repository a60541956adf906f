FROM base
LABEL version=1.0 "com.example.a b"="c d" multi="one \
two"
LABEL old form
