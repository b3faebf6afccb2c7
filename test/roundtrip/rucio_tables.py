"""Reads Rucio's catalogue from its tables."""
from collections import defaultdict

from api import Json
from disks import path_of
from records import PAST, RSE_FIELDS, Catalogue, Replica, deadline, did_item, text
from servers import Rucio

REPLICA_STATES = {"A": "AVAILABLE", "U": "UNAVAILABLE", "C": "COPYING", "B": "BEING_DELETED", "D": "BAD", "T": "TEMPORARY_UNAVAILABLE"}
RULE_STATES = {"O": "OK", "R": "REPLICATING", "S": "STUCK", "U": "SUSPENDED", "W": "WAITING_APPROVAL", "I": "INJECT"}
DECLARATIONS = {"B": "BAD", "D": "DELETED", "L": "LOST", "R": "RECOVERED", "S": "SUSPICIOUS", "T": "TEMPORARY_UNAVAILABLE"}
DID_TYPES = {"F": "FILE", "D": "DATASET", "C": "CONTAINER"}
AVAILABILITIES = {"A": "AVAILABLE", "L": "LOST", "D": "DELETED", None: None}
GROUPINGS = {"A": "ALL", "D": "DATASET", "N": "NONE"}
NOTIFICATIONS = {"Y": "YES", "N": "NO", "C": "CLOSE", "P": "PROGRESS"}
PRIORITIES = ("read_lan", "write_lan", "delete_lan", "read_wan", "write_wan", "delete_wan", "third_party_copy_read",
              "third_party_copy_write")

Tables = dict[str, list[Json]]


def dump(rucio: Rucio) -> Tables:
    """Returns all rows of all tables."""
    names = [row["tablename"] for row in rucio.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'")]
    return {name: rucio.sql(f"SELECT * FROM {name}") for name in names}


def catalogue_of(tables: Tables) -> Catalogue:
    found = Catalogue()
    rses = {row["id"]: row for row in tables["rses"]}
    read_accounts(tables, rses, found)
    read_rses(tables, rses, found)
    # The undertaker removes a DID whose time has passed unless it has a locked rule. The judge-cleaner removes a rule whose time
    # has passed unless it is locked or has a child.
    protected = {did_item(row) for row in tables["rules"] if row["locked"]}
    expired = {did_item(row) for row in tables["dids"] if deadline(row["expired_at"]) == PAST} - protected
    ended = {row["id"] for row in tables["rules"] if did_item(row) in expired
             or deadline(row["expires_at"]) == PAST and not row["locked"] and not row["child_rule_id"]}
    read_replicas(tables, rses, ended, found)
    read_dids(tables, expired, found)
    read_rules(tables, rses, ended, found)
    return found


def read_accounts(tables: Tables, rses: Json, found: Catalogue) -> None:
    deleted = {row["account"] for row in tables["accounts"] if row["status"] == "DELETED"}
    for row in tables["accounts"]:
        found.add("accounts", row["account"], row["account"] in deleted, type=row["account_type"], status=row["status"], email=row["email"])
    for row in tables["account_attr_map"]:
        found.add("account_attr_map", f"{row['account']} {row['key']}", row["account"] in deleted, value=text(row["value"]))
    for row in tables["account_map"]:
        found.add("account_map", f"{row['identity']} for {row['account']}", row["account"] in deleted, type=row["identity_type"],
                  default=bool(row["is_default"]))
    for row in tables["account_limits"]:
        rse = rses[row["rse_id"]]
        found.add("account_limits", f"{row['account']} {rse['rse']}", rse["deleted"] or row["account"] in deleted, bytes=row["bytes"])
    for row in tables["account_glob_limits"]:
        found.add("account_glob_limits", f"{row['account']} {row['rse_expression']}", bytes=row["bytes"])
    for row in tables["scopes"]:
        found.add("scopes", row["scope"], account=row["account"])


def read_rses(tables: Tables, rses: Json, found: Catalogue) -> None:
    def add(table: str, row: Json, key: str, **values: object) -> None:
        rse = rses[row.get("rse_id") or row["src_rse_id"]]
        found.add(table, f"{rse['rse']} {key}", rse["deleted"], **values)

    for row in rses.values():
        found.add("rses", row["rse"], row["deleted"], **{key: row[key] for key in RSE_FIELDS})
    for row in tables["rse_attr_map"]:
        add("rse_attr_map", row, row["key"], value=text(row["value"]))
    for row in tables["rse_protocols"]:
        add("rse_protocols", row, row["scheme"], **{key: row[key] for key in ("hostname", "port", "prefix", "impl", *PRIORITIES)})
    for row in tables["rse_limits"]:
        add("rse_limits", row, row["name"], value=row["value"])
    for row in tables["distances"]:
        add("distances", row, rses[row["dest_rse_id"]]["rse"], distance=row["distance"])
    for row in tables["quarantined_replicas"]:
        add("quarantined_replicas", row, row["path"])
    for row in tables["transfer_limits"]:
        found.add("transfer_limits", row["rse_expression"], max_transfers=row["max_transfers"])
    for row in tables["configs"]:
        found.add("configs", f"{row['section']} {row['opt']}", value=text(row["value"]))


def read_replicas(tables: Tables, rses: Json, ended: set[str], found: Catalogue) -> None:
    prefixes = {row["rse_id"]: row["prefix"] for row in tables["rse_protocols"]}
    algorithms = {row["rse_id"]: row["value"] for row in tables["rse_attr_map"] if row["key"] == "lfn2pfn_algorithm"}
    locks = defaultdict(set)
    for row in tables["locks"]:
        locks[did_item(row), row["rse_id"]].add(row["rule_id"])
    for row in tables["replicas"]:
        rse, rules = row["rse_id"], locks[did_item(row), row["rse_id"]]
        path = row["path"] or path_of(algorithms.get(rse, "hash"), row["scope"], row["name"])
        found.add_replica(Replica(did_item(row), rses[rse]["rse"], REPLICA_STATES[row["state"]], prefixes[rse] + path.lstrip("/"),
                                  row["tombstone"], locked=bool(rules - ended), released=bool(rules) and rules <= ended))
    for row in tables["bad_replicas"]:
        state = DECLARATIONS[row["state"]]
        found.add("bad_replicas", f"{did_item(row)} at {rses[row['rse_id']]['rse']} {state}", row["state"] in "DLR",
                  expires_at=deadline(row["expires_at"]))


def read_dids(tables: Tables, expired: set[str], found: Catalogue) -> None:
    stored = {replica.did for replica in found.replicas if replica.in_use}
    passing = expired | {did_item(row) for row in tables["dids"] if row["did_type"] == "F" and did_item(row) not in stored}
    for row in tables["dids"]:
        found.add_did(row, DID_TYPES[row["did_type"]], AVAILABILITIES[row["availability"]], did_item(row) in passing)
    for row in tables["did_meta"]:
        if row["meta"]:
            found.add("did_meta", did_item(row), did_item(row) in passing, meta=row["meta"])
    for table in ("contents", "archive_contents"):
        for row in tables[table]:
            child, parent = did_item(row, "child_"), did_item(row)
            found.add(table, f"{child} in {parent}", child in passing or parent in passing)


def read_rules(tables: Tables, rses: Json, ended: set[str], found: Catalogue) -> None:
    rules = {row["id"]: row for row in tables["rules"]}
    awaited = {replica.item for replica in found.replicas if replica.awaited}
    # Rucio calls a rule OK until the necromancer has seen its bad replica.
    damaged = {row["rule_id"] for row in tables["locks"] if f"{did_item(row)} at {rses[row['rse_id']]['rse']}" in awaited}
    for row in rules.values():
        state = "REPLICATING" if row["state"] == "O" and row["id"] in damaged else RULE_STATES[row["state"]]
        found.add_rule(row, rules.get(row["child_rule_id"]), row["id"] in ended, state=state, grouping=GROUPINGS[row["grouping"]],
                       notification=NOTIFICATIONS[row["notification"]])
    for row in tables["subscriptions"]:
        found.add_subscription(row, row["state"] != "I" and deadline(row["lifetime"]) != PAST)
