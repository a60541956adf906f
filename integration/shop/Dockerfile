FROM 10.99.0.254:5000/nginx:1
COPY page /www/index.html
CMD ["/usr/sbin/nginx", "-g", "daemon off;"]
