FROM base
ENV SET=value EMPTY=
ENV A=${SET:-x} B=${EMPTY:-x} C=${EMPTY-x} D=${UNSET:-x} E=${UNSET-x}
