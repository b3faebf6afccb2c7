"""A load balancer that sends every request to the next node, and adds no header or cookie."""
import contextlib
import http.client
import http.server
import itertools
import threading
from urllib.parse import urlsplit

FRAMING = ("connection", "content-length", "transfer-encoding")


class Forwarder(http.server.BaseHTTPRequestHandler):
    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with contextlib.closing(http.client.HTTPConnection(next(self.server.nodes), timeout=60)) as node:
            node.request(self.command, self.path, body or None, dict(self.headers))
            response = node.getresponse()
            body = response.read()
        self.send_response_only(response.status, response.reason)
        for name, value in response.getheaders():
            if name.lower() not in FRAMING:
                self.send_header(name, value)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = do_OPTIONS = forward


@contextlib.contextmanager
def balancer(urls):
    """Runs the balancer in front of the nodes, and yields its URL."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Forwarder) as server:
        server.nodes = itertools.cycle([urlsplit(url).netloc for url in urls])
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
