FROM base
ENV V=abcabc
ENV A=${V#?} B=${V%??} C=${V#a*c} D=${V##a*c} E=${V%b*} F=${V%%b*}
