echo 'letter box' >password
coproc { exec setpriv --pdeathsig TERM "${LAB%/*}/mail-server.py" 10.99.0.254 587 . 2>/dev/null; }
read -r <&"${COPROC[0]}"
