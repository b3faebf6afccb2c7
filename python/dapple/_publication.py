"""The publication of a dataset, in steps that can each be repeated."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from datetime import datetime, timezone
from email.utils import parsedate_to_datetime
from typing import Any

from ._encoding import HTTP_SCHEMES, api_path, to_json
from ._lookup import DEFAULT_META, look_up
from ._session import FRESH, Session
from .errors import AccessDenied, Conflict, DappleError, NotFound, OutcomeUnknown
from .model import FileStatus

# The catalogue converts the values of these built-in keys to a text or a number, and of the next ones to a time.
_CONVERTED_KEYS = {
    "access_cnt", "campaign", "datatype", "events", "lumiblocknr", "panda_id", "phys_group", "prod_step", "project",
    "provenance", "run_number", "stream_name", "task_id", "version",
}
_TIME_KEYS = {"accessed_at", "created_at", "eol_at", "lifetime", "updated_at"}


class Publication:
    """A dataset as it should be. An item of `files` without a size names a registered file."""

    def __init__(self, session: Session, scope: str, name: str, rse: str,
                 files: list[dict[str, Any]], meta: Mapping[str, Any]) -> None:
        self._session, self._rse, self._meta = session, rse, meta
        self._scope, self._name, self._path = scope, name, api_path("dids", scope, name)
        self._files = {(file["scope"], file["name"]): file for file in files}
        if not files or len(self._files) != len(files):
            raise ValueError("a publication needs at least one file, and each name only once")
        to_json([{"scope": scope, "name": name, "meta": meta}, *files])  # only here can an error name the file

    def publish(self) -> list[str]:
        """Create the dataset with its files and its rule, or else compare it. Then close it, and return any warning."""
        self._compare_files(published=False)  # a registration would keep another URL or other metadata
        rule = {"account": self._read("/accounts/whoami")["account"], "copies": 1, "rse_expression": self._rse}
        try:
            self._session.request("POST", self._path, {
                "type": "DATASET", "statuses": {"monotonic": True}, "meta": self._meta,
                "rse": self._rse, "dids": list(self._files.values()), "rules": [rule],
            })
        except Conflict as error:
            try:
                self._compare_dataset()
            except NotFound:  # the conflict has another cause
                raise error from None
        did = f"{self._scope}:{self._name}"
        try:
            status = self._read(self._path + "/status")
            if status["open"]:
                self._close()
            doubt = self._ensure_rule(rule)
        except DappleError as error:  # no refusal, after which the caller might delete the stored files
            raise OutcomeUnknown(f"{did} exists, but may still be open, or lack its rule or a replica, "
                                 f"so keep the stored files, and repeat the call ({error})") from error
        if not doubt and status["expired_at"] and self._meta.get("lifetime") is None:  # else the caller has allowed it
            doubt = f"it expires with its rule on {status['expired_at']}: set its metadata lifetime to None"
        return [f"{did} is published, but {doubt}"] if doubt else []

    def _ensure_rule(self, wanted: Mapping[str, Any]) -> str | None:
        """Restore the rule of a withdrawn release, but not one that was moved or limited. Return any doubt."""
        if not (rules := self._live_rules()):
            cause = "it has ended again"
            try:
                dids = [{"scope": self._scope, "name": self._name}]
                self._session.request("POST", "/rules", {**wanted, "dids": dids})
            except OutcomeUnknown:
                raise
            except DappleError as error:  # another publisher may have been faster
                cause = str(error)
            if not (rules := self._live_rules()):
                return f"no rule keeps its files, so a mover may delete them. Restoring the rule has failed: {cause}"
            self._compare_dataset()  # a mover may have begun to delete
        if not (here := [rule for rule in rules if rule["rse_expression"] == self._rse]):
            return f"its rule names {rules[0]['rse_expression']}: publish it there, or add a rule for {self._rse}"
        if not (lasting := [rule for rule in here if not rule["expires_at"]]):
            return f"its rule {here[0]['id']} ends on {here[0]['expires_at']}: set the rule's lifetime to None"
        if all(rule["state"] == "WAITING_APPROVAL" for rule in lasting):
            return f"its rule {lasting[0]['id']} keeps no files until an admin approves it"
        return None

    def _live_rules(self) -> list[Any]:
        response = self._session.request("GET", self._path + "/rules", headers=FRESH)
        date = response.headers.get("Date")  # this host's clock may differ from the cluster's
        now = parsedate_to_datetime(date) if date else datetime.now(timezone.utc)
        return [rule for rule in response.data
                if not rule["expires_at"] or parsedate_to_datetime(rule["expires_at"]) > now]

    def _close(self) -> None:
        try:
            self._session.request("PUT", self._path + "/status", {"open": False})
        except Conflict:
            if self._read(self._path + "/status")["open"]:  # otherwise another publisher was faster
                raise

    def _read(self, path: str) -> Any:
        return self._session.request("GET", path, headers=FRESH).data

    def _conflict(self, cause: str) -> Conflict:
        return Conflict(f"cannot publish {self._scope}:{self._name}: {cause}")

    def _compare_dataset(self) -> None:
        stored = self._read(self._path + "/meta?plugin=ALL")
        if stored["did_type"] != "DATASET" or not stored["monotonic"]:
            raise self._conflict("the name is in use, but not by a publication")
        if key := _differing_key(self._meta, stored):
            raise self._conflict(f"it exists with another value for {key}")
        members = {(file["scope"], file["name"]) for file in self._read(self._path + "/files")}
        if others := members.symmetric_difference(self._files):
            raise self._conflict(f"it exists with other files; the first difference is {':'.join(min(others))}")
        self._compare_files(published=True)

    def _compare_files(self, published: bool) -> None:
        dids = ({"scope": scope, "name": name} for scope, name in self._files)
        known = {(file.scope, file.name): file for file in look_up(self._session, dids, FRESH)}
        pfns = {}
        for did, wanted in self._files.items():
            stored = known.get(did)
            state = stored.states.get(self._rse) if stored else None
            if state != "AVAILABLE" and (state or published or "bytes" not in wanted):
                raise self._conflict(f"{':'.join(did)} has no available replica at {self._rse}")
            if stored and (key := _difference(wanted, stored, published)):
                raise self._conflict(f"{':'.join(did)} is registered with another value for {key}")
            if state and "pfn" in wanted:
                pfns[did] = wanted["pfn"]
        if pfns:
            self._compare_pfns(pfns)

    def _compare_pfns(self, pfns: Mapping[tuple[str, str], str]) -> None:
        try:
            found = self._resolved(pfns)
        except AccessDenied:  # a confined account gets no result if one PFN is unknown
            found = self._listed(pfns)
        for did, pfn in pfns.items():
            if did not in found:
                raise self._conflict(f"{':'.join(did)} is registered with another URL than {pfn}")

    def _resolved(self, pfns: Mapping[tuple[str, str], str]) -> set[tuple[str, str]]:
        """Return the files that have their PFN. Only the node knows all spellings of a replica."""
        body = {"rse": self._rse, "pfns": list(pfns.values())}
        lines = self._session.request("POST", "/replicas/dids", body, headers=FRESH).data
        found = (((did["scope"], did["name"]), pfn) for line in lines for pfn, did in line.items())
        return {did for did, pfn in found if pfns.get(did) == pfn}

    def _listed(self, pfns: Mapping[tuple[str, str], str]) -> set[tuple[str, str]]:
        """Return the files for which a list of replicas has their PFN."""
        found = set()
        for item in self._session.request("POST", "/replicas/list", {
            "dids": [{"scope": scope, "name": name} for scope, name in pfns], "domain": "all",
            "all_states": True, "ignore_availability": True, "resolve_archives": False, "signature_lifetime": 0,
        }, headers=FRESH).data:
            did = item["scope"], item["name"]
            if _location(pfns[did]) in map(_location, item["rses"].get(self._rse, [])):
                found.add(did)
        return found


def _location(pfn: str) -> tuple[str, str, str]:
    """Return the scheme, host and path of a PFN, without the parts that a registration can omit."""
    scheme, _, rest = pfn.partition("://")
    server, _, path = rest.partition("/")
    host = re.sub(r":\d+$", "", server).lower() or "localhost"
    return HTTP_SCHEMES.get(scheme, scheme), host, re.sub("/+", "/", "/" + path)


def _difference(wanted: Mapping[str, Any], stored: FileStatus, published: bool) -> str | None:
    if wanted.get("bytes", stored.bytes) != stored.bytes:
        return "bytes"
    for kind in ("adler32", "md5", "sha256"):
        checksum = getattr(stored, kind) or ""  # only the first publication adds a missing one
        if kind in wanted and (checksum or published) and wanted[kind].lower() != checksum.lower():
            return kind
    return _differing_key(wanted.get("meta", {}), {**DEFAULT_META, **stored.meta})


def _differing_key(wanted: Mapping[str, Any], stored: Mapping[str, Any]) -> str | None:
    for key in sorted(wanted.keys() - _TIME_KEYS):
        value, other = json.loads(to_json(wanted[key])), stored.get(key)
        if key == "guid" and value:
            value = value.replace("-", "").lower()
        if value != other and not (key in _CONVERTED_KEYS and str(value) == str(other)):
            return key
    return None
