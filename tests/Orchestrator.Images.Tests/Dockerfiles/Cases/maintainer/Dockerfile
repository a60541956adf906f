FROM base
MAINTAINER Ada <ada@example.com>
