"""Fills Rucio with every state of account, rule, replica and DID, and changes it between the copies.

The name of a dataset says which case it is. The seed chooses scopes, RSEs, sizes and options, and adds mixed datasets.
"""
import os
import random
import uuid
from pathlib import Path

from api import Json
from servers import Rucio
from user import PLAIN, TAPE, Collection, User, World, route

DAY = 86400
FAR = "FAR"  # no mover works there, so its copies stay pending
RENAMED = "OLD"
CERTIFICATE = "/DC=org/DC=example/CN=Shared"
MIXED = 6  # datasets whose replicas, rules and changes are all random


def new_world(seed: int, root: Path) -> World:
    chance = random.Random(seed)
    root.mkdir()
    disks = [f"{site}_DISK" for site in chance.sample(["NORTH", "SOUTH", "EAST", "WEST", "LAKE", "HILL"], 3)]
    # Cases that name a replica by its PFN use the first scope, because Rucio cannot find a scope with a dot in a PFN.
    return World(chance, root, [f"data{chance.randint(10, 99)}", "user.ann"], disks)


def fill(rucio: Rucio, world: World) -> None:
    user = User(rucio.api, world)
    add_accounts(user)
    add_rses(user, rucio)
    add_hidden(user.apart("hidden"))
    add_history(user, rucio)
    add_collections(user)
    add_rules(user)
    add_mixed(user)
    add_material(user)
    add_other_choice(user.apart("other choice"))
    rucio.run("transmogrifier", "evaluator")
    # No daemon sees the rest before the first copy.
    add_replica_states(user, rucio)
    add_overdue(user)
    user.api.put("/rses/CLOSED", {"availability_read": False, "availability_write": False, "availability_delete": False})
    for name in ("suspended-owner", "suspended-idle"):
        user.api.put(f"/accounts/{name}", {"status": "SUSPENDED"})
    for name in ("deleted-owner", "deleted-idle"):
        user.api.delete(f"/accounts/{name}")
    rucio.sql("UPDATE dids SET account = 'ann' WHERE name = 'described' OR name = 'described.f0'")
    for table in ("dids", "rules"):
        rucio.sql(f"UPDATE {table} SET created_at = created_at - length(name) * interval '1 day'")


def add_accounts(user: User) -> None:
    for name in ("ann", "dan", "eve", "leaver", "suspended-owner", "suspended-idle", "deleted-owner", "deleted-idle"):
        user.account(name)
    user.account("physics", "GROUP")
    user.account("robot", "SERVICE")
    for account, key, value in (("ann", "country", "fr"), ("dan", "country", "de"), ("robot", "admin", "True"), ("eve", "team", "x")):
        user.api.post(f"/accounts/{account}/attr/{key}", {"key": key, "value": value})
    default = user.random.choice(["ann", "physics"])
    for account in ("ann", "physics"):
        user.identity(account, "X509", CERTIFICATE, default=account == default)
    user.identity("dan", "X509", "/DC=org/DC=example/CN=Dan")
    user.identity("eve", "X509", "/DC=org/DC=example/CN=Eve")
    user.identity("ann", "OIDC", "SUB=ann, ISS=https://issuer.example.org/")
    user.identity("ann", "USERPASS", "ann", password="a long password")
    user.identity("ann", "GSS", "ann@EXAMPLE.ORG")
    user.identity("robot", "SSH", "ssh-rsa AAAAB3NzaC1yc2E robot")
    for account, scope in zip(("root", "ann", "suspended-owner", "deleted-owner"), (*user.world.scopes, "paused", "orphan")):
        user.api.post(f"/accounts/{account}/scopes/{scope}")


def add_rses(user: User, rucio: Rucio) -> None:
    a, b, c = user.world.disks
    user.rse(a, city="Geneva", country_name="CH", time_zone="Europe/Zurich", ISP="Example Net", ASN="64500", latitude=46.25, longitude=6.5)
    for name in (b, c, PLAIN, FAR, RENAMED, "CLOSED", "DELETED", "EMPTY"):
        user.rse(name)
    user.rse(TAPE, wan_read=None, deterministic=False, rse_type="TAPE")
    user.api.put(f"/rses/{b}", {"qos_class": "fast"})
    user.api.delete("/rses/DELETED")
    user.attribute(PLAIN, "lfn2pfn_algorithm", "identity")
    for name in (a, b, c):
        user.attribute(name, "tier", "1")
        user.attribute(name, "share", str(user.random.randint(2, 50)))
        user.api.post(f"/accounts/ann/limits/local/{name}", {"bytes": user.random.choice([-1, 10**9, 2**40])})
    for account in ("suspended-owner", "deleted-owner", "eve", "dan"):
        user.api.post(f"/accounts/{account}/limits/local/{a}", {"bytes": 10**9})
    user.api.post("/accounts/ann/limits/global/tier=1", {"bytes": 10**13})
    user.api.put(f"/rses/{c}/limits", {"name": "MaxBeingDeletedFiles", "value": user.random.randint(100, 900)})
    for source, destination in ((a, b), (b, a), (a, c), (TAPE, a)):
        user.api.post(f"/rses/{source}/distances/{destination}", {"distance": user.random.randint(1, 9)})
    user.api.put("/requests/transfer_limits", {"rse_expression": FAR, "max_transfers": user.random.randint(5, 50)})
    # Rucio refuses rules that ask for approval unless it has the templates of its emails.
    templates = Path(os.environ["RUCIO_SOURCE"]) / "etc" / "mail_templates"
    user.api.post("/config", {"site": {"contact": "ops@example.org"}, "common": {"mailtemplatedir": str(templates)}})
    user.api.post("/replicas/quarantine", {"rse": a, "replicas": [{"path": "dark/file.1"}]})
    user.subscribe("raw", "raw", a)
    user.subscribe("limited", "calibration", b, days=30)
    user.subscribe("inactive", "old", b)
    rucio.sql("UPDATE subscriptions SET state = 'I' WHERE name = 'inactive'")


def add_hidden(user: User) -> None:
    """Adds replicas that Rucio gives up once its cleaner has run, and that the cluster will use again."""
    a, b, _ = user.world.disks
    for name in ("cached-other-choice", "cached-suspended", "cached-last", "cached-kept"):
        user.end(user.rule(user.dataset(name, a), a))
    again = user.dataset("purged-second-copy", a, b)
    user.rule(again, a)
    user.end(user.rule(again, b), purge=True)
    user.dataset("unavailable-other-choice", a)
    user.state(b, user.dataset("unavailable-second-copy", a, b, files=1).files[0], "U")


def add_history(user: User, rucio: Rucio) -> None:
    """Adds the states that only Rucio's daemons produce."""
    a, b, _ = user.world.disks
    reaped = user.dataset("lost-and-reaped", a, files=2)
    user.rule(reaped, a)
    user.declare_bad(a, reaped.files.pop())
    rucio.run("necromancer", "reaper", rses=[a])

    lost, repairing, recovered = user.dataset("lost", a, files=2), user.dataset("repairing", a, b), user.dataset("recovered", a, b)
    for dataset in (lost, repairing, recovered):
        user.rule(dataset, a)
        user.declare_bad(a, dataset.files[0])
    user.state(a, recovered.files[0], "A")
    user.end(user.rule(user.dataset("cached", a), a))
    user.end(user.rule(user.dataset("purged", b), b), purge=True)
    shared = user.dataset("cached-second-copy", a, b)
    user.rule(shared, a)
    user.end(user.rule(shared, b))
    away = user.dataset("temporarily-unavailable", a, b, scope=user.world.scopes[0])
    user.rule(away, b)
    user.declare_unavailable(b, away.files[0])
    rucio.run("necromancer", "minos", "cleaner")


def add_collections(user: User) -> None:
    a, b, _ = user.world.disks
    described = user.dataset("described", a, lifetime=30 * DAY)
    user.meta(described, project="mc", datatype="AOD", run_number=358031)
    user.meta(described, campaign="c26", detector={"gain": 1.5, "on": True}, big=2**62 + user.random.randrange(1000), note="größe")
    user.meta(described.files[0], events=user.random.randint(1, 999), guid=uuid.UUID(int=user.random.getrandbits(128)).hex, quality="good")
    closed = user.dataset("closed", b)
    user.set_open(closed, False)
    user.dataset("monotonic", a, statuses={"monotonic": True})
    user.collection("empty", "DATASET", [])
    user.collection("overlap", "DATASET", [described.files[0], closed.files[0]])
    top = user.collection("top", "CONTAINER", [user.collection("inner", "CONTAINER", [described, closed])])
    user.rule(top, "tier=1", grouping="NONE")
    user.set_open(top, False)
    subscribed = user.dataset("subscribed", a)
    user.meta(subscribed, project="raw")
    user.rule(subscribed, a, account="eve")

    packed = user.dataset("partly-archived", a, files=1)
    archive = user.file(packed.scope, "archive.zip")
    inside = [user.file(packed.scope, f"only-archived.f{i}") for i in range(2)]
    user.store(a, [archive])
    user.api.post(route(archive) + "/dids", {"dids": [file.described() for file in (*inside, *packed.files)]})
    user.attach(packed, inside)
    user.set_open(packed, False)

    user.rule(user.dataset("tape-and-disk", TAPE, a), TAPE)
    user.meta(user.dataset("tape-only", TAPE).files[0], events=7)
    user.rule(user.dataset("plain", PLAIN), PLAIN)
    user.rule(user.dataset("unreadable", "CLOSED"), "CLOSED")


def add_rules(user: User) -> None:
    a, b, c = user.world.disks
    user.rule(user.dataset("options", a), a, account="ann", priority=5, meta='{"ticket": 7}', source_replica_expression=b, notify="Y",
              activity="Express", comment="all options", lifetime=9 * DAY, purge_replicas=True, grouping="ALL", weight="share")
    user.rule(user.dataset("file-rule", b).files[0], b, locked=True)
    user.rule(user.dataset("replicating", a), b)
    user.rule(user.dataset("replicating-far", a), FAR)
    user.update(user.rule(user.dataset("stuck", a), FAR), state="stuck", cancel_requests=True)
    user.update(user.rule(user.dataset("suspended", a), c), state="suspended")
    user.update(user.rule(user.dataset("suspended-complete", a), a), state="suspended")
    for name in ("waiting", "approved-in-rucio", "approved-in-cluster"):
        user.rule(user.dataset(name, a), b, account="ann", ask_approval=True)
    user.rule(user.dataset("inject", a), a, delay_injection=DAY)
    user.move(user.rule(user.dataset("moving", a), a), FAR)
    user.rule(user.dataset("of-suspended", a, scope="paused"), a, account="suspended-owner")
    user.rule(user.dataset("of-deleted", a, scope="orphan"), a, account="deleted-owner")
    user.rule(user.dataset("of-dan", a), a, account="dan")


def add_mixed(user: User) -> None:
    chance, disks = user.random, user.world.disks
    for i in range(MIXED):
        rses = chance.sample([*disks, PLAIN, TAPE], chance.randint(1, 3))
        dataset = user.dataset(f"mixed{i}", *rses, files=chance.randint(2, 4))
        for rse in chance.sample(sorted({*rses, chance.choice(disks), FAR}), chance.randint(0, 2)):
            user.rule(dataset, rse, **rule_options(chance))


def rule_options(chance: random.Random) -> Json:
    options = {"priority": chance.randint(1, 5), "locked": True, "lifetime": chance.randint(1, 99) * DAY, "comment": "mixed",
               "purge_replicas": True, "grouping": chance.choice(["ALL", "NONE"]), "activity": "Staging", "notify": chance.choice("YCP"),
               "ignore_availability": True}
    return {key: value for key, value in options.items() if chance.random() < 0.3}


def add_material(user: User) -> None:
    """Adds ordinary datasets for the later changes."""
    a, b, _ = user.world.disks
    for name in ("rule-ends-in-rucio", "rule-changes", "rule-ends", "rule-purged", "rule-overdue", "rule-moves", "rule-moved",
                 "rule-suspended", "expires", "expires-locked", "reshaped", "gets-lost", "last-copy", "shrinks",
                 "made-again-elsewhere"):
        user.rule(user.dataset(name, a, files=2), a, locked=name in ("rule-overdue", "expires-locked"))
    user.rule(user.dataset("damaged", a, b, files=5, scope=user.world.scopes[0]), a)
    for name in ("regrouped", "purge-withdrawn"):
        user.rule(user.dataset(name, a, files=2), a, purge_replicas=True)
    user.dataset("unregistered", a, b, files=3)
    user.dataset("made-again", b, files=2)
    user.rule(user.dataset("renamed", RENAMED, files=3), RENAMED)
    user.dataset("renamed-without-rule", RENAMED)
    user = user.apart("lock-moves")
    user.rule(user.dataset("lock-moves", a, files=1), f"{a}|{b}", grouping="NONE")


def add_other_choice(user: User) -> None:
    a = user.world.disks[0]
    user.rule(user.dataset("other-choice", a), a)


def add_replica_states(user: User, rucio: Rucio) -> None:
    a, b, c = user.world.disks
    locked = user.dataset("bad-locked", a, b)
    user.rule(locked, a)
    user.declare_bad(a, locked.files[0])
    bad, suspicious, unavailable, leaving, later = user.dataset("states", a, b, files=5, scope=user.world.scopes[0]).files
    user.declare_bad(b, bad)
    user.declare_suspicious(b, suspicious)
    user.state(b, unavailable, "U")
    user.state(b, leaving, "B")
    rucio.sql("UPDATE replicas SET tombstone = now() + interval '9 days' WHERE name = %s", later.name)
    user.state(c, user.dataset("last-being-deleted", c, files=2).files[0], "B")
    user.state(c, user.dataset("revived", c).files[0], "U")
    rucio.sql("UPDATE replicas SET tombstone = '1970-01-01' WHERE name = 'revived.f0'")
    user.store(c, [user.file(locked.scope, "uploading.f0")], state="C")
    user.store(c, [user.file(locked.scope, "never-arrived.f0")], state="U")


def add_overdue(user: User) -> None:
    """Adds rules and datasets whose time has passed. Rucio keeps those with a lock."""
    a = user.world.disks[0]
    # An end that has just passed may arrive as one that is a second ahead, because the copy takes close times for equal.
    user.update(user.rule(user.dataset("overdue-locked-rule", a), a, locked=True), lifetime=-DAY)
    user.end(user.rule(user.dataset("overdue-rule", a), a))
    for name, locked in (("overdue-locked-dataset", True), ("overdue-dataset", False)):
        dataset = user.dataset(name, a)
        user.rule(dataset, a, locked=locked)
        user.meta(dataset, project="kept", lifetime=-60)
    nested = user.dataset("overdue-nested", a)
    user.rule(user.collection("above-overdue", "CONTAINER", [nested, user.dataset("beside-overdue", a)]), a, purge_replicas=True)
    user.meta(nested, lifetime=-60)


def change(rucio: Rucio, world: World) -> None:
    """Users work on Rucio after the first copy."""
    user, sets, (a, b, c) = User(rucio.api, world), world.sets, world.disks
    user.api.put("/accounts/dan", {"status": "SUSPENDED"})
    user.api.delete("/accounts/ann/attr/country")
    user.attribute(c, "site", "C")
    user.update(user.rules(sets["options"])[0], source_replica_expression=c, priority=1)
    user.update(user.rules(sets["approved-in-rucio"])[0], approve=True)
    user.end(user.rules(sets["rule-ends-in-rucio"])[0])
    withdrawn = user.rules(sets["purge-withdrawn"])[0]
    user.update(withdrawn, purge_replicas=False)
    user.end(withdrawn)
    user.detach(sets["overlap"], sets["overlap"].files[0])
    user.meta(sets["described"], campaign="c27")
    user.rule(user.dataset("late", b), b)
    grow(user, sets["plain"], PLAIN)
    rucio.run("injector", "cleaner", "transmogrifier", "evaluator")
    user.end(user.rule(user.dataset("late-overdue-rule", a), a))


def change_again(rucio: Rucio, world: World) -> None:
    """The last changes before the switch."""
    user = User(rucio.api, world)
    user.api.put("/accounts/dan", {"status": "ACTIVE"})
    user.set_open(world.sets["late"], False)
    # Until the abacus has counted the replicas, Rucio takes every RSE for empty and lets the way back delete it.
    rucio.run("transmogrifier", "evaluator", "abacus")


def grow(user: User, dataset: Collection, rse: str) -> None:
    file = user.file(dataset.scope, f"{dataset.name}.more{user.random.randrange(10**6)}")
    user.store(rse, [file])
    user.attach(dataset, [file])
