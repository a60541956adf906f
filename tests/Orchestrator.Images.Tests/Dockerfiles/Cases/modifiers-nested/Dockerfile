FROM base
ENV A=${X:-${Y:-"a b"}} B="${X:-'c d'}" C="${X:-"cd"}"
