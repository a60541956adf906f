FROM base
COPY <<a.txt <<-b.txt /files/
a
a.txt
	b
	b.txt
