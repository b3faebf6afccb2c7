"""Single HTTP requests, without retries or redirects."""

from __future__ import annotations

import errno
import os
import re
import ssl
import urllib.request
from base64 import b64encode
from collections.abc import Callable, Mapping
from contextlib import suppress
from ipaddress import ip_address, ip_network
from typing import Any, Generic, TypeVar
from urllib.parse import unquote, urlsplit

import urllib3
from urllib3.util.ssl_ import create_urllib3_context

from ._fork import no_fork
from ._version import __version__

T = TypeVar("T")

NETWORK_ERRORS = (urllib3.exceptions.HTTPError, OSError)
_new_tls_context: Callable[[], ssl.SSLContext] = create_urllib3_context  # untyped in urllib3 1.26
_IDLE_CONNECTIONS = 32  # per host
_LOOPBACK = re.compile(r"localhost|127(\.\d+){3}|::1")


class PerProcess(Generic[T]):
    """A value that each process creates for itself. A child must not use its parent's connections or locks."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._values: dict[int, T] = {}

    def __reduce__(self) -> tuple[Any, ...]:
        return PerProcess, (self._create,)

    def get(self) -> T:
        """Return the value of this process."""
        return self._values.setdefault(os.getpid(), self._create())


class _TLSSocket(ssl.SSLSocket):
    """A server may refuse a request before its end. urllib3 reads that response only after BrokenPipeError."""

    def send(self, *arguments: Any, **options: Any) -> int:  # under gevent, it also takes a timeout
        try:
            return super().send(*arguments, **options)
        except (ssl.SSLEOFError, ConnectionResetError) as error:
            raise BrokenPipeError(errno.EPIPE, "the server has closed the connection") from error


class Connections:
    """Pools of connections that honour the proxy variables of the environment."""

    def __init__(self, ca: str | None, also_system_cas: bool) -> None:
        self._ca, self._also_system_cas = ca, also_system_cas
        self._pools: PerProcess[dict[str, Any]] = PerProcess(dict)

    def send(self, method: str, url: str, timeout: float,
             headers: Mapping[str, str | bytes] | None = None, body: bytes | None = None) -> Any:
        """Return urllib3's response, whose body is not yet read. `timeout` limits each silence of the server."""
        pools, origin = self._pools.get(), "://".join(urlsplit(url)[:2])
        pool = pools.get(origin) or pools.setdefault(origin, self._new_pool(origin))
        headers = {"User-Agent": f"dapple-python/{__version__}", **(headers or {})}
        return pool.urlopen(method, url, headers=headers, body=body, timeout=timeout,
                            retries=False, redirect=False, preload_content=False, enforce_content_length=True)

    def _new_pool(self, origin: str) -> urllib3.PoolManager:
        parts = urlsplit(origin)
        options: dict[str, Any] = {"maxsize": _IDLE_CONNECTIONS}
        if parts.scheme == "https":
            options["ssl_context"] = self._new_context()
            options["ca_certs"] = None  # else Debian's urllib3 adds the system's authorities for each connection
        proxy = urllib.request.getproxies().get(parts.scheme)
        if not proxy or _is_direct(parts.hostname or "") or urllib.request.proxy_bypass(parts.netloc):
            return urllib3.PoolManager(**options)
        proxy = proxy if "://" in proxy else "http://" + proxy
        if login := urlsplit(proxy).netloc.rpartition("@")[0]:
            options["proxy_headers"] = {"Proxy-Authorization": "Basic " + b64encode(unquote(login).encode()).decode()}
        return urllib3.ProxyManager(proxy, **options)

    def _new_context(self) -> ssl.SSLContext:
        with no_fork:
            context = _new_tls_context()
            context.sslsocket_class = _TLSSocket
            if self._ca:
                context.load_verify_locations(self._ca)
            if not self._ca or self._also_system_cas:
                context.load_default_certs()
        return context

    def close(self) -> None:
        """Close the idle connections of this process."""
        for pool in list(self._pools.get().values()):
            pool.clear()


def check_authorities(file: str) -> None:
    """Raise OSError unless a file has certificates of authorities."""
    with no_fork:
        ssl.create_default_context(cafile=file)


def _is_direct(host: str) -> bool:
    """Report whether a host is this machine, or lies in a network of NO_PROXY, which urllib does not check."""
    for network in urllib.request.getproxies().get("no", "").split(","):
        with suppress(ValueError):  # a name
            if ip_address(host) in ip_network(network.strip(), strict=False):
                return True
    return bool(_LOOPBACK.fullmatch(host))


def is_untrusted(error: BaseException | None) -> bool:
    """Report whether a request has failed because of the server's certificate."""
    return error is not None and any(isinstance(cause, ssl.SSLCertVerificationError) for cause in error.args)


def never_sent(error: Exception) -> bool:
    """Report whether a request has certainly not reached the server."""
    unconnected = (urllib3.exceptions.NewConnectionError, urllib3.exceptions.ConnectTimeoutError)
    cause = error.args[-1] if isinstance(error, urllib3.exceptions.ProxyError) else error
    return isinstance(cause, unconnected) or is_untrusted(error)
