"""A client for the REST API that Rucio and Dapple share."""
import json
from typing import Any

import requests

# Root's login at both servers. scripts/rucio-server fixes it.
USER = PASSWORD = "bench"
# Only a server that hangs takes this long, even on a busy machine.
TIMEOUT_SECONDS = 600

Json = dict[str, Any]


class Refused(Exception):
    """A server has answered a request of the check with an error."""


class Api:
    """A session as root."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.session = requests.Session()
        self.session.trust_env = False
        login = {"X-Rucio-Account": "root", "X-Rucio-Username": USER, "X-Rucio-Password": PASSWORD}
        response = self.send("GET", "/auth/userpass", headers=login)
        self.session.headers["X-Rucio-Auth-Token"] = response.headers["X-Rucio-Auth-Token"]

    def send(self, method: str, path: str, body: Any = None, absent_ok: bool = False, **options: Any) -> requests.Response:
        # gunicorn closes idle connections after two seconds, which would race with the next request.
        headers = {"Connection": "close", **options.pop("headers", {})}
        response = self.session.request(method, self.url + path, json=body, headers=headers, timeout=TIMEOUT_SECONDS, **options)
        if not response.ok and not (absent_ok and response.status_code == 404):
            raise Refused(f"{method} {self.url}{path} {json.dumps(body)[:300]}: {response.status_code} {response.text[:500]}")
        return response

    def post(self, path: str, body: Any = None) -> requests.Response:
        return self.send("POST", path, body)

    def put(self, path: str, body: Any = None) -> requests.Response:
        return self.send("PUT", path, body)

    def delete(self, path: str, body: Any = None) -> requests.Response:
        return self.send("DELETE", path, body)

    def get(self, path: str, **query: str) -> Any:
        """Returns a response that is one JSON value."""
        return self.send("GET", path, params=query).json()

    def lines(self, path: str, body: Any = None, absent_ok: bool = False, **query: str) -> list[Any]:
        """Returns a response with one JSON value per line. With absent_ok, 404 is an empty list."""
        response = self.send("GET" if body is None else "POST", path, body, absent_ok, params=query)
        return [json.loads(line) for line in response.text.splitlines() if line] if response.ok else []
