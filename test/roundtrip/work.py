"""Every kind of change that users make in the cluster between the switch and the way back."""
from collections.abc import Callable
from functools import partial

from catalogue import DAY, FAR, MIXED, RENAMED, grow, rule_options
from user import TAPE, Collection, File, User, route

Step = Callable[[User], None]
# The datasets of await_expiring. No rule waits for the last one.
EXPIRING = ("expiring-rule", "expiring-nested", "expiring-stuck", "expiring-unneeded")


def purge_overdue(user: User) -> None:
    """A rule with purge_replicas comes and goes on files that only an overdue or moving rule protects."""
    for name in ("overdue-locked-rule", "moving"):
        user.end(user.rule(user.world.sets[name].files[0], user.world.disks[0]), purge=True)


def request_copies(user: User) -> None:
    sets, (a, b, c) = user.world.sets, user.world.disks
    user.rule(user.dataset("new-copied", a), c, priority=4, meta='{"ticket": 8}', comment="new")
    user.move(user.rules(sets["rule-moved"])[0], b)
    user.update(user.rules(sets["approved-in-cluster"])[0], approve=True)


def revive(user: User) -> None:
    """A replica that Rucio is about to delete is kept after all."""
    c, file = user.world.disks[2], user.world.sets["revived"].files[0]
    user.state(c, file, "A")
    user.api.put("/replicas/tombstone", {"replicas": [{**file.did(), "rse": c, "tombstone": None}]})


def use_cache(user: User) -> None:
    """Replicas that are available on both sides stay, though Rucio has tombstones for them."""
    sets, a = user.world.sets, user.world.disks[0]
    user.rule(sets["cached-other-choice"], either(user))
    attach_to_suspended(user, sets["cached-suspended"].files)
    user.rule(sets["cached-last"], FAR)
    user.api.put("/replicas/tombstone", {"replicas": [{**file.did(), "rse": a, "tombstone": None} for file in sets["cached-kept"].files]})


def attach_to_suspended(user: User, files: list[File]) -> None:
    """Rucio's rule is suspended all the time, so it does not lock the files."""
    dataset = user.world.sets["suspended-complete"]
    paused = user.rules(dataset)[0]
    user.update(paused, state="stuck", boost_rule=True)
    user.attach(dataset, files)
    user.update(paused, state="suspended")


def change_accounts(user: User) -> None:
    a, b, _ = user.world.disks
    user.account("newcomer")
    user.identity("newcomer", "X509", "/DC=org/DC=example/CN=Newcomer")
    user.api.post("/accounts/newcomer/scopes/fresh")
    user.api.post(f"/accounts/newcomer/limits/local/{b}", {"bytes": 10**8})
    user.rule(user.dataset("of-newcomer", b, scope="fresh"), b, account="newcomer")
    user.api.post("/accounts/ann/attr/team", {"key": "team", "value": "y"})
    user.api.put("/accounts/ann", {"email": "ann@new.example.org"})
    user.api.post(f"/accounts/ann/limits/local/{a}", {"bytes": 10**10})
    user.api.delete("/accounts/ann/limits/global/tier=1")
    user.api.delete("/accounts/robot/attr/admin")
    user.api.put("/accounts/eve", {"status": "SUSPENDED"})
    user.api.delete("/accounts/leaver")


def activate_account(user: User) -> None:
    user.api.put("/accounts/suspended-owner", {"status": "ACTIVE"})


def change_rses(user: User) -> None:
    a, b, c = user.world.disks
    user.rse("ADDED", city="Lyon")
    user.rule(user.dataset("at-new-rse", "ADDED"), "ADDED")
    user.api.delete("/rses/EMPTY")
    user.api.put(f"/rses/{b}", {"city": "Oslo"})
    user.attribute(a, "site", "A")
    user.api.delete(f"/rses/{c}/attr/site")
    user.api.put(f"/rses/{a}/distances/{b}", {"distance": 12})
    user.api.delete(f"/rses/{a}/distances/{c}")
    user.api.put(f"/rses/{c}/limits", {"name": "MaxBeingDeletedFiles", "value": 50})
    user.api.put("/requests/transfer_limits", {"rse_expression": FAR, "max_transfers": 3})
    user.api.post("/config", {"site": {"contact": "night@example.org"}})
    user.api.post("/replicas/quarantine", {"rse": b, "replicas": [{"path": "dark/file.2"}]})


def rename_rse(user: User) -> None:
    dataset = user.world.sets["renamed"]
    old = user.rules(dataset)[0]
    user.api.put(f"/rses/{RENAMED}", {"name": "RENAMED_DISK"})
    user.rule(dataset, "RENAMED_DISK", locked=True)
    user.end(old)


def make_again(user: User) -> None:
    """Other content gets the name and the path of a deleted file."""
    b, old = user.world.disks[1], user.world.sets["made-again"].files[0]
    user.unregister(b, old)
    user.store(b, [user.file(old.scope, old.name)])


def make_again_elsewhere(user: User) -> None:
    """A rule asks for the new file at an RSE to which Rucio could copy the old one."""
    (a, _, c), dataset = user.world.disks, user.world.sets["made-again-elsewhere"]
    old = dataset.files[0]
    user.end(user.rules(dataset)[0])
    user.unregister(a, old)
    new = user.file(old.scope, old.name)
    user.store(c, [new])
    user.attach(dataset, [new])
    user.rule(dataset, c)


def upload_again(user: User) -> None:
    """A file comes back that the mover has deleted, and that is a cache in Rucio."""
    user.store(user.world.disks[0], user.world.sets["cached"].files[:1])


def release_files(user: User) -> None:
    sets, a = user.world.sets, user.world.disks[0]
    old = user.rules(sets["last-copy"])[0]
    user.update(user.rule(sets["last-copy"], FAR), state="suspended")
    user.end(old, purge=True)

    deleted = sets["shrinks"].files[0]
    user.detach(sets["shrinks"], deleted)
    user.unregister(a, deleted)

    moved = sets["regrouped"].files[0]
    attach_to_suspended(user, [moved])
    user.detach(sets["regrouped"], moved)


def change_rules(user: User) -> None:
    sets, (a, b, _) = user.world.sets, user.world.disks
    user.update(user.rules(sets["rule-changes"])[0], priority=5, comment="changed", lifetime=5 * DAY, locked=True, activity="Debug",
                source_replica_expression=b, meta={"ticket": 9})
    user.update(user.rules(sets["options"])[0], lifetime=None, purge_replicas=False)
    user.update(user.rules(sets["file-rule"].files[0])[0], locked=False)
    user.update(user.rules(sets["late"])[0], account="ann")
    user.end(user.rules(sets["rule-ends"])[0])
    user.end(user.rules(sets["rule-purged"])[0], purge=True)
    user.end(user.rules(sets["rule-overdue"])[0])
    user.move(user.rules(sets["rule-moves"])[0], FAR)
    user.update(user.rules(sets["rule-suspended"])[0], state="suspended")
    user.rule(user.dataset("new-waiting", a), b, account="ann", ask_approval=True)
    user.rule(user.dataset("new-replicating", a), FAR)


def change_subscriptions(user: User) -> None:
    a, b, _ = user.world.disks
    user.dataset("new-subscribed", a, meta={"project": "raw"})
    user.end(user.rules(user.dataset("new-unsubscribed", a, meta={"project": "raw"}))[0])
    user.subscribe("added", "simulation", b)
    user.api.put("/subscriptions/root/limited", {"options": {"comments": "changed"}})


def change_collections(user: User) -> None:
    sets, (a, b, _) = user.world.sets, user.world.disks
    user.detach(sets["reshaped"], sets["reshaped"].files[0])
    grow(user, sets["reshaped"], a)
    user.set_open(sets["reshaped"], False)
    user.set_open(sets["late"], True)
    user.meta(sets["described"], datatype="ESD", note="changed", lifetime=None)
    user.api.send("DELETE", route(sets["described"]) + "/meta", params={"key": "detector"})
    user.meta(sets["empty"], lifetime=3 * DAY)
    user.meta(sets["expires"], lifetime=-60)
    user.meta(sets["expires-locked"], lifetime=-60)
    user.rule(user.collection("new-container", "CONTAINER", [user.dataset("new-nested", b), sets["closed"]]), b)
    user.rule(user.dataset("new-tape", TAPE), TAPE)


def change_replicas(user: User) -> None:
    sets, (a, b, c) = user.world.sets, user.world.disks
    bad, bad_unlocked, suspicious, away, unavailable = sets["damaged"].files
    user.declare_bad(a, bad)
    user.declare_bad(b, bad_unlocked)
    user.declare_suspicious(a, suspicious)
    user.declare_unavailable(a, away)
    user.state(b, unavailable, "U")
    user.declare_bad(a, sets["gets-lost"].files[0])
    user.declare_bad(a, sets["lock-moves"].files[0])
    second, both, doomed = sets["unregistered"].files
    user.unregister(b, second)
    user.unregister(a, both)
    user.unregister(b, both)
    user.tombstone(b, doomed)
    user.tombstone(c, user.dataset("new-tombstone", a, c).files[0])


def either(user: User) -> str:
    return "|".join(user.world.disks[:2])


def outweigh(user: User, dataset: Collection) -> None:
    """The cluster's rule stays at the first disk. Rucio will choose the second, which now has more of the dataset."""
    b = user.world.disks[1]
    user.store(b, dataset.files)
    grow(user, dataset, b)


def choose_otherwise(user: User) -> None:
    dataset = user.world.sets["other-choice"]
    old = user.rules(dataset)[0]
    user.rule(dataset, either(user))
    user.end(old)
    outweigh(user, dataset)


def use_hidden(user: User) -> None:
    sets, b = user.world.sets, user.world.disks[1]
    outweigh(user, sets["cached-other-choice"])
    # Rucio's reaper spares a last copy only while a transfer is queued.
    user.update(user.rules(sets["cached-last"])[0], state="suspended")
    user.store(b, sets["purged-second-copy"].files)

    # Rucio's new rule will ask for a transfer to a replica that is unavailable only there.
    dataset, found = sets["unavailable-other-choice"], sets["unavailable-second-copy"].files[0]
    user.rule(dataset, either(user))
    outweigh(user, dataset)
    user.state(b, found, "A")
    user.attach(dataset, [found])


def await_expiring(user: User) -> None:
    """Rules wait for copies of files whose only replicas have rules that expire: by their own lifetime, or with a DID above."""
    user = user.apart("expiring")
    a = user.world.disks[0]
    own, nested, stuck, spare = (user.dataset(name, a, files=1) for name in EXPIRING)
    for dataset in (own, stuck, spare):
        user.rule(dataset, a, lifetime=DAY, purge_replicas=True)
    user.rule(user.collection("expiring-above", "CONTAINER", [nested], lifetime=DAY), a)
    user.rule(own, FAR)
    user.rule(nested.files[0], FAR)
    # Without quota for the file, this rule is stuck before it has a lock.
    user.api.post(f"/accounts/physics/limits/local/{FAR}", {"bytes": 1})
    needy = user.collection("without-quota", "DATASET", [])
    user.rule(needy, FAR, account="physics")
    user.attach(needy, stuck.files)


def change_mixed(i: int, user: User) -> None:
    chance, dataset = user.random, user.world.sets[f"mixed{i}"]
    for rule in user.rules(dataset):
        chance.choice([partial(user.end, rule), partial(user.end, rule, True), partial(user.update, rule, locked=chance.random() < 0.5),
                       partial(user.update, rule, priority=chance.randint(1, 5), lifetime=7 * DAY)])()
    # Among equal RSEs, each server would draw one without the seed.
    expression = f"tier=1&{user.world.disks[i % 3]}"
    for action in chance.sample([partial(grow, user, dataset, chance.choice(user.world.disks)),
                                 partial(user.detach, dataset, dataset.files[0]),
                                 partial(user.meta, dataset, version=f"v{chance.randrange(99)}"),
                                 partial(user.rule, dataset, expression, **rule_options(chance))], 2):
        action()


BEFORE_MOVER: list[Step] = [purge_overdue, request_copies, revive, use_cache]
# No mover runs after these steps, so that the way back also finds unfinished copies and deletions.
AFTER_MOVER: list[Step] = [change_accounts, activate_account, change_rses, rename_rse, make_again, make_again_elsewhere, upload_again,
                           release_files, change_rules, change_subscriptions, change_collections, change_replicas,
                           *(partial(change_mixed, i) for i in range(MIXED)), choose_otherwise, use_hidden,
                           await_expiring]
