FROM base
ENV V=1.2.3
ENV A=${V/./-} B=${V//./-} C=${V//.*/x} D=${V/9/x} E=${V//./}
