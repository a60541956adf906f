FROM base
COPY hello <<made.txt /dir/
made
made.txt
