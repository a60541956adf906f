services:
	web:
		image: a
