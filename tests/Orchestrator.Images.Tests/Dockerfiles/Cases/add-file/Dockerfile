FROM base
ADD hello /
