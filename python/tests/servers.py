"""Real nodes, and small HTTP servers, on the loopback interface."""

import http.client
import os
import signal
import socket
import subprocess
import threading
import time
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import dapple

PASSWORD = "the pässword of tests"
PATIENCE = 120


def wait_for(condition):
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.05)
    return result


class Cluster:
    """Three processes of the program dapple in PATH."""

    def __init__(self, folder, scheme):
        self.folder, self.ca, self.processes = folder, None, {}
        self.reserved = [socket.socket() for _ in range(6)]  # bound, but not listening, so that the nodes can be
        for port in self.reserved:
            port.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            port.bind(("127.0.0.1", 0))
        self.addresses = ["%s:%d" % port.getsockname() for port in self.reserved]
        self.urls = [f"{scheme}://{address}" for address in self.addresses[:3]]
        (folder / "password").touch(0o600)
        (folder / "password").write_text(PASSWORD + "\n")
        self.flags = ["--root-user=root", "--root-password-file=password", "--join=" + ",".join(self.addresses[3:])]
        if scheme == "https":
            subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node -keyout key.pem -out cert.pem "
                           "-addext subjectAltName=IP:127.0.0.1".split(), cwd=folder, check=True, capture_output=True)
            self.ca = str(folder / "cert.pem")
            self.flags += ["--http-tls-cert=cert.pem", "--http-tls-key=key.pem", "--store-keys=keys.json"]
            (folder / "keys.json").touch(0o600)
            (folder / "keys.json").write_text("{}")

    def start(self):
        """Start or resume the nodes that do not run, and wait until all vote."""
        for node in {0, 1, 2} - self.processes.keys():
            with open(self.folder / f"n{node}.log", "a") as log:
                self.processes[node] = subprocess.Popen([
                    "dapple", "serve", f"--node-id=n{node}", f"--data-dir=n{node}", *self.flags,
                    "--http-addr", self.addresses[node], "--cluster-addr", self.addresses[node + 3],
                ], cwd=self.folder, stdout=log, stderr=log)
        for process in self.processes.values():
            process.send_signal(signal.SIGCONT)
        for url in self.urls:
            self.client("root", url).request("GET", "/scopes", params={"consistency": "linearizable"})
        wait_for(lambda: self.status()["voters"]["total"] == 3)

    def status(self):
        return self.client("root").request("GET", "/cluster/status").data

    def leader(self):
        [name] = wait_for(lambda: [member["name"] for member in self.status()["members"] if member.get("leader")])
        return int(name[1:])

    def urls_from(self, node):
        return self.urls[node:] + self.urls[:node]

    def freeze(self, node):
        """Return once all threads have stopped. On a busy machine, the node can serve a request after the signal."""
        self.processes[node].send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.processes[node].pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def kill(self, *nodes):
        victims = [self.processes.pop(node) for node in nodes]
        for process in victims:
            process.kill()
        for process in victims:
            process.wait()

    def close(self):
        self.kill(*self.processes)
        for port in self.reserved:
            port.close()

    def client(self, user, urls=None, **options):
        options = {"password": PASSWORD, "ca": self.ca, "retry_for": PATIENCE, **options}
        return dapple.Client(urls or self.urls, user=user, **options)

    def environment(self, user):
        login = {"DAPPLE_URL": ",".join(self.urls), "DAPPLE_USER": user, "DAPPLE_PASSWORD": PASSWORD}
        return {**os.environ, **login, "DAPPLE_CA": self.ca or "", "DAPPLE_PASSWORD_FILE": ""}

    def run(self, command):
        subprocess.run(["dapple", *command.split()], cwd=self.folder, env=self.environment("root"), check=True)

    def allow(self, application, rse):
        self.run(f"account add-application {application} {rse} --quota 1GB --new-password-file password")


@contextmanager
def serve(respond, tls=None):
    """Yield the URL of a server. respond(request) returns the bytes to send before the connection closes."""
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.wfile.write(respond(self))

        do_HEAD = do_POST = do_PUT = do_DELETE = do_GET

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        try:
            yield f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def reply(status, headers=(), body=b"", sized=True):
    headers = {**dict(headers), **({"Content-Length": len(body)} if sized else {})}
    lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    return f"HTTP/1.0 {status} Status\r\n{lines}\r\n".encode("latin-1") + body


def forward(request, url):
    """Pass a request to a node, and return the arguments of reply."""
    with closing(http.client.HTTPConnection(url.removeprefix("http://"))) as connection:
        connection.request(request.command, request.path, request.body, dict(request.headers))
        response = connection.getresponse()
        framing = ("Content-Length", "Transfer-Encoding", "Connection")
        headers = {name: value for name, value in response.getheaders() if name not in framing}
        return response.status, headers, response.read()
