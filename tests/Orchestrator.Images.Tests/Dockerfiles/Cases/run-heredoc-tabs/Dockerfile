FROM base
RUN <<-EOF
	echo a > /a
		echo b > /b
	EOF
