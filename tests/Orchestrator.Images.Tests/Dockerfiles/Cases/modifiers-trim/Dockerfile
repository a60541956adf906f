FROM base
ENV FILE=dir/app.tar.gz
ENV A=${FILE#*/} B=${FILE##*.} C=${FILE%.*} D=${FILE%%.*} E=${FILE%/*} F=${FILE##none}
