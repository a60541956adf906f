# syntax=docker/dockerfile:1.7-labs
# check=skip=all
FROM base
ENV A=1
