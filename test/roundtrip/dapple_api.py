"""Reads Dapple's catalogue through its REST API."""
from datetime import datetime
from typing import Any
from urllib.parse import unquote, urlsplit

from api import Api, Json
from records import PAST, RSE_FIELDS, Catalogue, Replica, deadline, did_item, text

TIMES = ("created_at", "expired_at", "expires_at", "lifetime")


def dated(row: Json) -> Json:
    return {**row, **{key: datetime.strptime(row[key], "%a, %d %b %Y %H:%M:%S UTC") for key in TIMES if row.get(key)}}


def quota(value: float) -> int:
    return -1 if value == float("inf") else int(value)


def read(api: Api, accounts: set[str]) -> Catalogue:
    """Reads everything. The list of accounts hides those that are not active, so it also asks for the given names."""
    found = Catalogue()
    for name in accounts | {row["account"] for row in api.lines("/accounts")}:
        read_account(api, name, found)
    read_rses(api, found)
    locked = read_rules(api, found)
    dids = []
    for row in api.get("/scopes/owner"):
        found.add("scopes", row["scope"], account=row["account"])
        dids += [{"scope": row["scope"], "name": name} for name in api.lines(f"/dids/{row['scope']}/dids/search", type="all")]
    rows = [dated(row) for row in api.lines("/dids/bulkmeta", {"dids": dids, "plugin": "DID_COLUMN"})] if dids else []
    read_replicas(api, [{"scope": row["scope"], "name": row["name"]} for row in rows if row["did_type"] == "FILE"], locked, found)
    read_dids(api, rows, found)
    return found


def read_account(api: Api, name: str, found: Catalogue) -> None:
    def belongings(path: str, **query: str) -> list[Any]:
        return api.lines(f"/accounts/{name}/{path}", absent_ok=True, account_status="SUSPENDED", **query)

    for row in api.lines(f"/accounts/{name}", absent_ok=True):
        found.add("accounts", name, row["status"] == "DELETED", type=row["account_type"], status=row["status"], email=row["email"])
    for attributes in belongings("attr"):
        for row in attributes:
            found.add("account_attr_map", f"{name} {row['key']}", value=text(row["value"]))
    for row in belongings("identities", long="true"):
        found.add("account_map", f"{row['identity']} for {name}", type=row["type"], default=bool(row.get("default")))
    for limits in belongings("limits/local"):
        for rse, limit in limits.items():
            found.add("account_limits", f"{name} {rse}", bytes=quota(limit))
    for limits in belongings("limits/global"):
        for expression, row in limits.items():
            found.add("account_glob_limits", f"{name} {expression}", bytes=quota(row["limit"]))


def read_rses(api: Api, found: Catalogue) -> None:
    rses = api.lines("/rses")
    for row in rses:
        name = row["rse"]
        found.add("rses", name, **{key: row[key] for key in RSE_FIELDS})
        for key, value in api.get(f"/rses/{name}/attr").items():
            found.add("rse_attr_map", f"{name} {key}", value=text(value))
        for protocol in api.get(f"/rses/{name}")["protocols"]:
            priorities = {operation if operation.startswith("third") else f"{operation}_{domain}": priority
                          for domain, operations in protocol["domains"].items() for operation, priority in operations.items()}
            found.add("rse_protocols", f"{name} {protocol['scheme']}", **{key: protocol[key] for key in ("hostname", "port", "prefix", "impl")},
                      **{key: priority or None for key, priority in priorities.items()})
        for key, value in api.get(f"/rses/{name}/limits").items():
            found.add("rse_limits", f"{name} {key}", value=value)
        for other in rses:
            for distance in api.get(f"/rses/{name}/distances/{other['rse']}"):
                found.add("distances", f"{name} {other['rse']}", distance=distance["distance"])
        for dark in api.lines("/replicas/quarantine", rse=name):
            found.add("quarantined_replicas", f"{name} {dark['path']}")
    for row in api.lines("/requests/transfer_limits"):
        found.add("transfer_limits", row["rse_expression"], max_transfers=row["max_transfers"])
    for section, options in api.get("/config").items():
        for option, value in options.items() if section != "policy" else []:  # that section shows the cluster's settings
            found.add("configs", f"{section} {option}", value=text(value))


def read_rules(api: Api, found: Catalogue) -> set[str]:
    """Returns the replicas that the rules lock."""
    rules = {row["id"]: dated(row) for row in api.lines("/rules/")}
    for row in rules.values():
        found.add_rule(row, rules.get(row["child_rule_id"]), False, **{key: row[key] for key in ("state", "grouping", "notification")})
    for row in map(dated, api.lines("/subscriptions", absent_ok=True)):
        found.add_subscription(row, row["state"] != "INACTIVE" and deadline(row["lifetime"]) != PAST)
    return {f"{did_item(lock)} at {lock['rse']}" for rule in rules for lock in api.lines(f"/rules/{rule}/locks")}


def tombstones(api: Api, files: list[Json]) -> dict[str, datetime]:
    return {f"{did_item(file)} at {replica['rse']}": datetime.fromisoformat(replica["tombstone"])
            for file in api.lines("/replicas/exists", {"dids": files, "details": True})
            for replica in file.get("replicas") or [] if replica["tombstone"]}


def read_replicas(api: Api, files: list[Json], locked: set[str], found: Catalogue) -> None:
    if not files:
        return
    times = tombstones(api, files)
    query = {"dids": files, "all_states": True, "ignore_availability": True, "domain": "all", "resolve_archives": False}
    for file in api.lines("/replicas/list", query):
        for rse, state in (file.get("states") or {}).items():
            item, pfns = f"{did_item(file)} at {rse}", file["rses"].get(rse)
            location = unquote(urlsplit(pfns[0]).path) if pfns else None
            found.add_replica(Replica(did_item(file), rse, state, location, times.get(item), item in locked))
    for state in ("BAD", "SUSPICIOUS", "TEMPORARY_UNAVAILABLE", "LOST", "RECOVERED", "DELETED"):
        for row in map(dated, api.lines("/replicas/bad/states", state=state[0], long="true")):
            found.add("bad_replicas", f"{did_item(row)} at {row['rse']} {state}", state[0] in "DLR", expires_at=deadline(row.get("expires_at")))


def read_dids(api: Api, rows: list[Json], found: Catalogue) -> None:
    stored = {replica.did for replica in found.replicas if replica.in_use}
    passing = {did_item(row) for row in rows if row["did_type"] == "FILE"} - stored
    for row in rows:
        item, path = did_item(row), f"{row['scope']}/{row['name']}"
        found.add_did(row, row["did_type"], row["availability"], item in passing)
        if meta := api.get(f"/dids/{path}/meta", plugin="JSON"):
            found.add("did_meta", item, item in passing, meta=meta)
        if row["did_type"] != "FILE" or row["is_archive"]:
            table, children = ("archive_contents", f"/archives/{path}/files") if row["did_type"] == "FILE" else ("contents", f"/dids/{path}/dids")
            for child in api.lines(children):
                found.add(table, f"{did_item(child)} in {item}", did_item(child) in passing)
