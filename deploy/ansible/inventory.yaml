# The machines of the cluster. The first server begins it.
all:
  vars:
    ansible_user: root
    # The directory on your machine that has the Debian packages for the architectures of all hosts.
    packages: ../../out/packages
    version: 0.8.0
  children:
    servers:
      hosts:
        server1: { ansible_host: 10.99.0.1 }
        server2: { ansible_host: 10.99.0.2 }
        server3: { ansible_host: 10.99.0.3 }
    workers:
      hosts:
        agent1: { ansible_host: 10.99.0.11 }
        agent2: { ansible_host: 10.99.0.12 }
        agent3: { ansible_host: 10.99.0.13 }
