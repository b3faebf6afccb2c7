"""One form for both catalogues: a record per row of Rucio's tables, named as the report of dapple migrate names it."""
import json
from collections import defaultdict
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from api import Json

EPOCH = datetime(1970, 1, 1, 0, 0, 1)
OBSOLETE, PAST = "obsolete", "past"

RSE_FIELDS = ("rse_type", "deterministic", "volatile", "staging_area", "city", "region_code", "country_name", "time_zone", "ISP", "ASN",
              "latitude", "longitude", "availability_read", "availability_write", "availability_delete", "qos_class")
DID_FIELDS = ("account", "md5", "adler32", "project", "datatype", "run_number", "stream_name", "prod_step", "version",
              "campaign", "task_id", "panda_id", "lumiblocknr", "provenance", "phys_group")
RULE_FIELDS = ("locked", "priority", "weight", "source_replica_expression", "activity", "purge_replicas", "ignore_availability",
               "comments", "split_container")


@dataclass
class Record:
    values: Json
    # The catalogue's own daemons will remove or replace the record, or it is only history.
    passing: bool = False


@dataclass
class Replica:
    did: str
    rse: str
    state: str
    location: str | None  # the path of the stored file
    tombstone: datetime | None
    locked: bool  # by a rule that has not ended
    released: bool = False  # its only locks are those of rules that have ended

    @property
    def item(self) -> str:
        return f"{self.did} at {self.rse}"

    @property
    def in_use(self) -> bool:
        """The catalogue counts on the stored file, and does not allow its deletion."""
        deletable = not self.locked and (self.released or deadline(self.tombstone) in (OBSOLETE, PAST))
        return self.state in ("AVAILABLE", "TEMPORARY_UNAVAILABLE") and not deletable

    @property
    def doomed(self) -> bool:
        """A reaper or mover deletes the replica even if its RSE has space."""
        return not self.locked and (self.state == "BEING_DELETED" or deadline(self.tombstone) == OBSOLETE)

    @property
    def awaited(self) -> bool:
        """A rule waits for this copy."""
        return self.locked and self.state in ("COPYING", "UNAVAILABLE", "BAD")


@dataclass
class Catalogue:
    tables: dict[str, dict[str, Record]] = field(default_factory=lambda: defaultdict(dict))
    replicas: list[Replica] = field(default_factory=list)

    def add(self, table: str, item: str, passing: bool = False, **values: Any) -> None:
        self.tables[table][item] = Record(values, passing)

    def add_replica(self, replica: Replica) -> None:
        self.replicas.append(replica)
        # A rule copies a bad or failed replica again: Dapple at once, Rucio in a daemon.
        values: Json = {"state": "AWAITED"} if replica.awaited else {"state": replica.state, "location": replica.location}
        if not replica.released:  # the judge-cleaner has yet to set its tombstone
            values["tombstone"] = None if replica.locked else deadline(replica.tombstone)
        self.add("replicas", replica.item, not replica.in_use, **values)

    def needed(self) -> list[Replica]:
        """Returns the replicas in use, and the last stored copies of files that have none in use and that a rule waits for."""
        waiting = {replica.did for replica in self.replicas if replica.awaited} - {replica.did for replica in self.replicas if replica.in_use}
        return [replica for replica in self.replicas if replica.in_use or replica.did in waiting]

    def add_did(self, row: Json, kind: str, availability: str, passing: bool) -> None:
        values = {key: row.get(key) for key in DID_FIELDS} | {"events": row["events"] or None}
        if kind == "FILE":
            values |= {"bytes": row["bytes"], "availability": availability, "guid": row["guid"] and str(row["guid"]).replace("-", "").lower()}
        else:
            values |= {"is_open": row["is_open"], "monotonic": bool(row["monotonic"]),
                       "closed_size": None if row["is_open"] else (row["length"], row["bytes"])}
        self.add("dids", did_item(row), passing, type=kind, expired_at=deadline(row["expired_at"]), created_at=row["created_at"], **values)

    def add_rule(self, row: Json, child: Json | None, passing: bool, **values: Any) -> None:
        meta = json.loads(row["meta"]) if row.get("meta") else None
        self.add("rules", rule_item(row), passing, expires_at=deadline(row["expires_at"]), created_at=row["created_at"], meta=meta,
                 child=child and rule_item(child), **{key: row.get(key) for key in RULE_FIELDS}, **values)

    def add_subscription(self, row: Json, active: bool) -> None:
        self.add("subscriptions", f"{row['account']} {row['name']}", not active, active=active, filter=json.loads(row["filter"]),
                 rules=json.loads(row["replication_rules"]), comments=row["comments"], priority=row["policyid"],
                 lifetime=deadline(row["lifetime"]))


def did_item(row: Json, prefix: str = "") -> str:
    return f"{row[prefix + 'scope']}:{row[prefix + 'name']}"


def rule_item(row: Json) -> str:
    return f"{row['account']} for {row['copies']} copies of {did_item(row)} at {row['rse_expression']}"


def deadline(time: datetime | None) -> datetime | str | None:
    """All times that have passed have the same effect, except that of 1970."""
    if time is None or time > datetime.utcnow():
        return time
    return OBSOLETE if time <= EPOCH else PAST


def text(value: Any) -> str:
    """Rucio stores attributes and options as text, and booleans in several spellings."""
    return str(value).lower() if str(value).lower() in ("true", "false") else str(value)
