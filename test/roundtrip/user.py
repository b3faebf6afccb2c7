"""The requests of a data manager, who works in the same way at Rucio and at Dapple."""
import hashlib
import random
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from api import Api, Json
from disks import content_of, path_of

TAPE, PLAIN = "TAPE", "PLAIN"  # a non-deterministic RSE, and one with the path algorithm identity


@dataclass
class File:
    scope: str
    name: str
    data: bytes

    def did(self) -> Json:
        return {"scope": self.scope, "name": self.name}

    def described(self) -> Json:
        return {**self.did(), "bytes": len(self.data), "adler32": content_of(self.data).adler32,
                "md5": hashlib.md5(self.data).hexdigest()}


@dataclass
class Collection:
    scope: str
    name: str
    files: list[File] = field(default_factory=list)

    def did(self) -> Json:
        return {"scope": self.scope, "name": self.name}


Did = File | Collection


@dataclass
class World:
    """The choices of one seed, and the datasets that earlier steps have added."""
    random: random.Random
    root: Path
    scopes: list[str]
    disks: list[str]
    sets: dict[str, Collection] = field(default_factory=dict)


def route(did: Did) -> str:
    return f"/dids/{did.scope}/{did.name}"


class User:
    def __init__(self, api: Api, world: World) -> None:
        self.api, self.world, self.random = api, world, world.random

    def apart(self, case: str) -> "User":
        """Returns a user with random numbers of its own, so that a case does not change what a seed chooses for the others."""
        return User(self.api, replace(self.world, random=random.Random(f"{self.world.scopes} {self.world.disks} {case}")))

    def account(self, name: str, kind: str = "USER") -> None:
        self.api.post(f"/accounts/{name}", {"type": kind, "email": f"{name}@example.org"})

    def identity(self, account: str, kind: str, identity: str, **options: Any) -> None:
        self.api.post(f"/accounts/{account}/identities", {"identity": identity, "authtype": kind, "email": "id@example.org", **options})

    def rse(self, name: str, wan_read: int | None = 1, **settings: Any) -> None:
        """Adds an RSE whose storage is a folder."""
        (self.world.root / name).mkdir()
        self.api.post(f"/rses/{name}", settings)
        wan = {"read": wan_read, "write": 1, "delete": 1, "third_party_copy_read": 1, "third_party_copy_write": 1}
        self.api.post(f"/rses/{name}/protocols/file", {
            "hostname": "localhost", "port": 0, "prefix": f"{self.world.root / name}/", "impl": "rucio.rse.protocols.posix.Default",
            "domains": {"wan": wan, "lan": {"read": 1, "write": 1, "delete": 1}}})
        self.api.post(f"/accounts/root/limits/local/{name}", {"bytes": -1})

    def attribute(self, rse: str, key: str, value: Any) -> None:
        self.api.post(f"/rses/{rse}/attr/{key}", {"value": value})

    def path(self, rse: str, file: File) -> Path:
        if rse == TAPE:
            return self.world.root / rse / f"vol{len(file.data) % 9}" / f"{file.name}.tape"
        return self.world.root / rse / path_of("identity" if rse == PLAIN else "hash", file.scope, file.name)

    def pfn(self, rse: str, file: File) -> str:
        return f"file://localhost{self.path(rse, file)}"

    def file(self, scope: str, name: str) -> File:
        return File(scope, name, self.random.randbytes(self.random.randint(10, 3000)))

    def store(self, rse: str, files: list[File], state: str = "A") -> None:
        """Registers replicas, and writes the files of those that are available."""
        for file in files if state == "A" else []:
            path = self.path(rse, file)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(file.data)
        self.api.post("/replicas/", {"rse": rse, "files": [
            {**file.described(), "state": state, **({"pfn": self.pfn(rse, file)} if rse == TAPE else {})} for file in files]})

    def collection(self, name: str, kind: str, children: list[Any], scope: str | None = None, **options: Any) -> Collection:
        made = self.world.sets[name] = Collection(scope or self.random.choice(self.world.scopes), name)
        self.api.post(route(made), {"type": kind, **options})
        if children:
            self.attach(made, children)
        return made

    def dataset(self, name: str, *rses: str, files: int | None = None, scope: str | None = None, **options: Any) -> Collection:
        """Adds a dataset of new files, each with a replica at every one of rses."""
        scope = scope or self.random.choice(self.world.scopes)
        made = [self.file(scope, f"{name}.f{i}") for i in range(files or self.random.randint(1, 3))]
        for rse in rses:
            self.store(rse, made)
        return self.collection(name, "DATASET", made, scope, **options)

    def attach(self, parent: Collection, children: list[Any]) -> None:
        self.api.post(route(parent) + "/dids", {"dids": [child.did() for child in children]})
        parent.files += [child for child in children if isinstance(child, File)]

    def detach(self, parent: Collection, child: Did) -> None:
        self.api.delete(route(parent) + "/dids", {"dids": [child.did()]})
        parent.files = [file for file in parent.files if file is not child]

    def set_open(self, collection: Collection, is_open: bool) -> None:
        self.api.put(route(collection) + "/status", {"open": is_open})

    def meta(self, did: Did, **values: Any) -> None:
        for key, value in values.items():
            self.api.post(f"{route(did)}/meta/{key}", {"value": value})

    def rule(self, did: Did, expression: str, **options: Any) -> str:
        body = {"dids": [did.did()], "account": "root", "copies": 1, "rse_expression": expression, **options}
        return str(self.api.post("/rules/", body).json()[0])

    def rules(self, did: Did) -> list[str]:
        """Returns the ids of the rules of a DID, in the order of their expressions."""
        found = self.api.lines(route(did) + "/rules", absent_ok=True)
        return [rule["id"] for rule in sorted(found, key=lambda rule: rule["rse_expression"])]

    def update(self, rule: str, **options: Any) -> None:
        self.api.put(f"/rules/{rule}", {"options": options})

    def end(self, rule: str, purge: bool = False) -> None:
        if purge:
            self.update(rule, purge_replicas=True)
        self.update(rule, lifetime=0)

    def move(self, rule: str, expression: str) -> None:
        self.api.post(f"/rules/{rule}/move", {"rule_id": rule, "rse_expression": expression, "override": {}})

    def state(self, rse: str, file: File, state: str) -> None:
        self.api.put("/replicas/", {"rse": rse, "files": [{**file.did(), "state": state}]})

    def tombstone(self, rse: str, file: File) -> None:
        self.api.post("/replicas/tombstone", {"replicas": [{**file.did(), "rse": rse}]})

    def unregister(self, rse: str, file: File) -> None:
        self.api.delete("/replicas/", {"rse": rse, "files": [file.did()]})

    def declare_bad(self, rse: str, file: File) -> None:
        self.api.post("/replicas/bad", {"replicas": [{**file.did(), "rse": rse}], "reason": "wrong checksum"})

    def declare_suspicious(self, rse: str, file: File) -> None:
        self.api.post("/replicas/suspicious", {"pfns": [self.pfn(rse, file)], "reason": "read has failed"})

    def declare_unavailable(self, rse: str, file: File) -> None:
        until = datetime.utcnow() + timedelta(hours=self.random.randint(2, 90))
        self.api.post("/replicas/bad/pfns", {"pfns": [self.pfn(rse, file)], "state": "TEMPORARY_UNAVAILABLE", "reason": "disk is replaced",
                                             "expires_at": until.strftime("%Y-%m-%dT%H:%M:%S.%f")})

    def subscribe(self, name: str, project: str, expression: str, days: int | None = None) -> None:
        self.api.post(f"/subscriptions/root/{name}", {"options": {
            "filter": {"project": [project]}, "comments": f"keeps {project}", "lifetime": days, "retroactive": False, "dry_run": False,
            "replication_rules": [{"copies": 1, "rse_expression": expression, "activity": "User Subscriptions"}],
            "priority": self.random.randint(1, 5)}})
