   # an indented comment
FROM base
  RUN echo a > /a
	ENV A=1
