"""Compares two catalogues, and the differences with the report. Each function yields the faults that it finds."""
import re
from collections import Counter
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from records import Catalogue, Record
from report import KINDS, Report
from rucio_tables import Tables

MISSING, EXTRA = "missing", "extra"
# The API takes lifetimes in seconds from now, so a time shifts by the duration of a request. Times in the catalogue are hours apart.
TOLERANCE = timedelta(minutes=10)
# These must arrive for every record that is not passing. A line in the report is no excuse.
ESSENTIAL = {
    "accounts": {MISSING, "status"},
    "scopes": {MISSING},
    "rses": {MISSING},
    "dids": {MISSING, "expired_at"},
    "contents": {MISSING},
    "did_meta": {MISSING},
    "replicas": {MISSING, "state", "location"},
    "rules": {MISSING, "locked", "priority", "child", "expires_at", "held"},
}
# Rucio keeps these rows of a deleted RSE or account.
KEPT_AFTER_DELETION = {"rses", "rse_attr_map", "rse_protocols", "rse_limits", "distances", "account_attr_map", "account_map",
                       "account_limits"}
# Words with which the report can say that Rucio's REST API does not show a table or a field.
UNREADABLE = {
    ("replicas", "tombstone"): "tombstone",
    ("account_map", "default"): "default",
    ("quarantined_replicas", MISSING): "quarantine",
    ("archive_contents", MISSING): "archive",
    ("bad_replicas", "expires_at"): "unavailab",
    ("accounts", MISSING): "accounts",
    ("account_attr_map", MISSING): "accounts",
    ("account_limits", MISSING): "accounts|deleted RSE",
    ("rses", MISSING): "deleted RSE",
    ("rse_protocols", MISSING): "deleted RSE",
    ("bad_replicas", MISSING): "declaration",
}


class Difference(NamedTuple):
    table: str
    item: str
    what: str  # a field, MISSING or EXTRA
    passing: bool
    source: Any = None
    target: Any = None

    @property
    def essential(self) -> bool:
        return not self.passing and self.what in ESSENTIAL.get(self.table, ())

    def __str__(self) -> str:
        if self.what in (MISSING, EXTRA):
            return f"{self.table}: {self.item}: {self.what} at the target"
        return f"{self.table}: {self.item}: {self.what} is {self.target!r} instead of {self.source!r}"


def equal(a: Any, b: Any) -> bool:
    return abs(a - b) < TOLERANCE if isinstance(a, datetime) and isinstance(b, datetime) else bool(a == b)


def comparable(table: str, record: Record) -> dict[str, Any]:
    """Splits the state of a rule into the decision of a person, and the progress that each system computes for itself."""
    values = dict(record.values)
    if table == "rules":
        state = values.pop("state")
        values["held"] = state if state in ("SUSPENDED", "WAITING_APPROVAL") else None
        if state != "INJECT":
            values["satisfied"] = state == "OK"
    return values


def differences(source: Catalogue, target: Catalogue) -> Iterator[Difference]:
    for table in KINDS:
        ours, theirs = source.tables[table], target.tables[table]
        for item in sorted(ours.keys() | theirs.keys()):
            if item not in theirs:
                yield Difference(table, item, MISSING, ours[item].passing)
            elif item not in ours:
                yield Difference(table, item, EXTRA, theirs[item].passing)
            else:
                wanted, found = comparable(table, ours[item]), comparable(table, theirs[item])
                for key in wanted:
                    if key in found and not equal(wanted[key], found[key]):
                        yield Difference(table, item, key, ours[item].passing, wanted[key], found[key])


def awaited(catalogue: Catalogue, difference: Difference) -> bool:
    """Each system chooses for itself where a rule gets its missing copies."""
    record = catalogue.tables["replicas"].get(difference.item)
    return difference.table == "replicas" and record is not None and record.values["state"] == "AWAITED"


def moved_in(rucio: Catalogue, dapple: Catalogue, report: Report, from_database: bool) -> Iterator[str]:
    unnamed = Counter({table: report.unnamed(table) for table in KINDS})
    for difference in differences(rucio, dapple):
        if difference.what == EXTRA and awaited(dapple, difference):
            continue
        word = UNREADABLE.get((difference.table, difference.what))
        if not from_database and word and any(re.search(word, line) for line in report.not_readable):
            continue
        if difference.essential or difference.what == "tombstone" and from_database:
            yield f"{difference}, but must arrive"
        elif report.names(difference.table, difference.item):
            continue
        elif difference.what == MISSING and unnamed[difference.table] > 0:
            unnamed[difference.table] -= 1
        else:
            yield f"{difference}, and the report does not say so"


def purged_too_early(rucio: Catalogue, dapple: Catalogue) -> Iterator[str]:
    """Whatever the copy cannot read, it must not let movers delete a file that Rucio keeps."""
    doomed = {replica.item for replica in dapple.replicas if replica.doomed and replica.state == "AVAILABLE"}
    for replica in rucio.replicas:
        if replica.item in doomed and not replica.doomed and not replica.released:
            yield f"{replica.item}: Rucio keeps this file, but a mover would delete it at once"


def totals(tables: Tables, rucio: Catalogue, dapple: Catalogue, report: Report, from_database: bool) -> Iterator[str]:
    """The report's totals add up, and agree with the rows of the source and the records of the target."""
    if not report.tables:
        yield "the report has no totals per table"
        return
    for name, rows in tables.items():
        if from_database and rows and name not in report.tables:
            yield f"{name}: the report does not list this table of {len(rows)} rows"
    for name, row in report.tables.items():
        left_out = sum(entry["count"] for entry in report.left_out(name))
        if row["records"] != row["copied"] + left_out:
            yield f"{name}: {row['records']} records are not {row['copied']} copied and {left_out} left out"
        if not all(entry["reason"] for entry in report.left_out(name)):
            yield f"{name}: records are left out without a reason"
        # Each login adds a token, and the REST API does not show every row.
        if name not in tables or from_database and name != "tokens" and row["records"] != len(tables[name]):
            yield f"{name}: the report counts {row['records']} records, but the table has {len(tables.get(name, []))}"
        if name in KINDS and name != "did_meta":  # did_meta can have empty rows
            arrived = len(rucio.tables[name].keys() & dapple.tables[name].keys())
            if row["copied"] > arrived:
                yield f"{name}: the report counts {row['copied']} copied records, but only {arrived} have arrived"


def moved_back(dapple: Catalogue, rucio: Catalogue, before: Catalogue, copied: Catalogue, report: Report,
               conflicts: set[str]) -> Iterator[str]:
    """Compares the cluster with Rucio after its daemons have run.

    before and copied are Rucio and the cluster at the switch. conflicts are the DIDs that Rucio cannot take, if the report says so.
    """
    for difference in differences(dapple, rucio):
        table, item, what = difference.table, difference.item, difference.what
        if what == "created_at" and item not in before.tables[table]:
            continue  # Rucio's API cannot set it
        if what in (MISSING, EXTRA) and (awaited(dapple, difference) or awaited(rucio, difference)):
            continue
        if what == MISSING and difference.passing and removed(dapple, difference):
            continue
        if what == EXTRA and difference.passing and table in KEPT_AFTER_DELETION:
            continue
        if unchanged(difference, before, copied, dapple, rucio):
            continue
        conflict = any(did in item.split() and report.names("dids", did) for did in conflicts)
        if difference.essential and not conflict:
            yield f"{difference}, but must arrive"
        elif not conflict and not report.names(table, item):
            yield f"{difference}, and the report does not say so"
    for table in KINDS:
        for item, record in before.tables[table].items():
            now = rucio.tables[table].get(item)
            if not record.passing and item not in copied.tables[table] and item not in dapple.tables[table] and now is None:
                yield f"{table}: {item}: was never copied in, and is now gone from Rucio"


def removed(dapple: Catalogue, difference: Difference) -> bool:
    """Reports whether the reaper removes the record with replicas that the cluster would delete too."""
    if difference.table == "replicas":
        return any(replica.doomed and replica.item == difference.item for replica in dapple.replicas)
    did = difference.item.split()[0]
    own = [replica for replica in dapple.replicas if replica.did == did]
    return difference.table in ("dids", "did_meta", "contents") and bool(own) and all(replica.doomed for replica in own)


def unchanged(difference: Difference, before: Catalogue, copied: Catalogue, dapple: Catalogue, rucio: Catalogue) -> bool:
    """Reports whether both sides are as they were at the switch, when the difference was already judged."""
    def value(catalogue: Catalogue) -> Any:
        record = catalogue.tables[difference.table].get(difference.item)
        if record is None or difference.what in (MISSING, EXTRA):
            return record is not None
        return comparable(difference.table, record).get(difference.what)

    return equal(value(before), value(rucio)) and equal(value(copied), value(dapple))
