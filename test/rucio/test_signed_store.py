"""Runs rucio upload and rucio download against an object store that checks S3's signatures of version 4."""
import hashlib
import hmac
import json
import os
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, quote, unquote

import pytest
import requests
from command_line import run, site  # noqa: F401

SECRET = "the store's secret"


def signature_fits(method, target, host):
    path, _, query = target.partition("?")
    fields = dict(parse_qsl(query))
    given = fields.pop("X-Amz-Signature", None)
    if not given:
        return False
    scope = fields["X-Amz-Credential"].split("/")[1:]
    query = "&".join(f"{key}={quote(value, safe='')}" for key, value in sorted(fields.items()))
    request = "\n".join((method, quote(unquote(path)), query, f"host:{host}\n", "host", "UNSIGNED-PAYLOAD"))
    text = "\n".join(("AWS4-HMAC-SHA256", fields["X-Amz-Date"], "/".join(scope), hashlib.sha256(request.encode()).hexdigest()))
    key = ("AWS4" + SECRET).encode()
    for part in (*scope, text):
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex() == given


class Store(BaseHTTPRequestHandler):
    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        objects, name = self.server.objects, unquote(self.path.partition("?")[0])
        status, content = 200, b""
        if not signature_fits(self.command, self.path, self.headers["Host"]):
            status = 403
        elif self.command == "PUT":
            objects[name] = body
        elif name in objects:
            content = objects[name]
        else:
            status = 404
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_HEAD = do_PUT = serve


@pytest.fixture
def store(tmp_path):
    pem = tmp_path / "store.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=127.0.0.1", "-keyout", pem, "-out", pem],
                   check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(pem)
    with ThreadingHTTPServer(("127.0.0.1", 0), Store) as server:
        server.socket, server.objects = tls.wrap_socket(server.socket, server_side=True), {}
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


@pytest.mark.filterwarnings("ignore:Unverified HTTPS request")
def test_upload_and_download(run, site, store, tmp_path):
    rse, name, content = site.new_rse(), site.name(), os.urandom(5000)
    site.c.add_protocol(rse, site.protocol("https", store.server_port, "bucket")
                        | {"hostname": "127.0.0.1", "impl": "rucio.rse.protocols.webdav.NoRename"})
    site.c.add_rse_attribute(rse, "sign_url", "s3")
    site.c.add_rse_attribute(rse, "skip_upload_stat", True)
    site.c.add_rse_attribute(rse, "verify_checksum", False)
    site.c.set_local_account_limit("root", rse, -1)
    Path(os.environ["RUCIO_HOME"], "store-keys.json").write_text(json.dumps({rse: {"access_key": "me", "secret_key": SECRET}}))
    (tmp_path / name).write_bytes(content)

    run("rucio", "upload", "--rse", rse, "--scope", site.scope, tmp_path / name)
    assert list(store.objects.values()) == [content]
    run("rucio", "download", "--dir", tmp_path / "back", f"{site.scope}:{name}")
    assert (tmp_path / "back" / site.scope / name).read_bytes() == content

    bare = site.pfn({"scope": site.scope, "name": name}).partition("?")[0]
    assert requests.get(bare, verify=False, timeout=60).status_code == 403
