"""Sends attach requests that end at random places: broken-attach.py SOCKET COUNT CONTAINER..."""
import random
import socket
import sys

path, count, *containers = sys.argv[1:]
dice = random.Random(37)
for _ in range(int(count)):
    request = (
        f"POST /containers/{dice.choice(containers)}/attach?stream=1&stdout=1&stdin={dice.randrange(2)} HTTP/1.1\r\n"
        "Host: docker\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n"
    ).encode()
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(path)
        client.settimeout(30)
        kind = dice.randrange(4)
        client.sendall(request[: dice.randrange(len(request))] if kind == 0 else request)
        if kind > 1:
            assert client.recv(12) in (b"HTTP/1.1 101", b"HTTP/1.1 404")
        if kind == 3:
            client.shutdown(socket.SHUT_WR)
