# WordPress behind HTTPS. The cluster orders and renews the certificate, so BLOG_HOST must lead to its nodes.
# BLOG_HOST must be set where the file is applied.
name: blog

services:
  wordpress:
    image: ${REGISTRY:-docker.io/library}/wordpress:6-apache
    environment:
      WORDPRESS_DB_HOST: mariadb
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_PASSWORD_FILE: /run/secrets/password
    secrets: [password]
    configs:
      - { source: uploads, target: /usr/local/etc/php/conf.d/uploads.ini }
    volumes:
      - content:/var/www/html
    # This page fails if WordPress cannot log in to its database.
    x-orc-probes:
      readiness: { http: ":80/wp-login.php", timeout: 5s }
    depends_on:
      mariadb:
        condition: service_healthy
    x-orc-http: { host: "${BLOG_HOST:?the name of the blog, such as blog.example.com}", port: 80, tls: auto }
    deploy:
      resources:
        limits: { memory: 512M }

  mariadb:
    image: ${REGISTRY:-docker.io/library}/mariadb:11
    environment:
      MARIADB_USER: wordpress
      MARIADB_DATABASE: wordpress
      MARIADB_PASSWORD_FILE: /run/secrets/password
      MARIADB_RANDOM_ROOT_PASSWORD: "yes"
    secrets: [password]
    volumes:
      - data:/var/lib/mysql
    healthcheck:
      test: [CMD, healthcheck.sh, --connect, --innodb_initialized]
      interval: 10s
      start_period: 1m
      start_interval: 1s
    x-orc-identity: stable
    # The database runs on while the cluster's servers are away. Its volume keeps it on this node anyway.
    x-orc-fence-after: 24h
    stop_grace_period: 30s
    deploy:
      resources:
        limits: { memory: 512M }

volumes:
  content:
  data:

configs:
  # PHP's own limit is 2 MB.
  uploads:
    content: |
      upload_max_filesize = 128M
      post_max_size = 128M

secrets:
  # The cluster makes the password unless the variable has one. MariaDB reads it only at its first start.
  password: { environment: BLOG_PASSWORD, x-orc-generate: true }
