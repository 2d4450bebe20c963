"""Stands in for `ssh -L` between a browser in an empty network and an API server."""

import contextlib
import select
import socket
import threading


class Tunnel:
    """Listens on loopback in the network where it is made, and leads to the same port in the
    network where its `with` block begins."""

    def __init__(self, port):
        self.address = ("127.0.0.1", port)
        self.listener = socket.create_server(self.address)
        self.clients = []
        self.is_cut = False

    def __enter__(self):
        threading.Thread(target=self.accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        with self.listener:
            self.listener.shutdown(socket.SHUT_RDWR)

    @contextlib.contextmanager
    def cut(self):
        """Breaks every connection, and lets no new one through until the block ends."""
        self.is_cut = True
        while self.clients:
            with contextlib.suppress(OSError):
                self.clients.pop().shutdown(socket.SHUT_RDWR)
        try:
            yield
        finally:
            self.is_cut = False

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                self.clients.append(client)
                threading.Thread(target=self.relay, args=[client], daemon=True).start()

    def relay(self, client):
        with client, contextlib.suppress(OSError), socket.create_connection(self.address) as server:
            other = {client: server, server: client}
            for end in other:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while not self.is_cut:
                for end in select.select(other, [], [])[0]:
                    if not (data := end.recv(1 << 16)):
                        return
                    other[end].sendall(data)
