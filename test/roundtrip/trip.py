"""The steps of docs/tools/moving-from-rucio.md and migrating-back.md, with a comparison after each."""
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

import catalogue
import compare
import dapple_api
import disks
import rucio_tables
import work
from api import USER, Refused
from records import Catalogue, did_item
from report import KINDS, Report
from servers import Dapple, Failed, Rucio, dapple_node
from user import User

DATABASE, REST = "the database", "the REST API"
# A file without a rule. Its tombstone in Rucio stands for one that a move through the REST API has not seen.
HIDDEN = "monotonic.f0"


class Trip:
    """The round trip of one catalogue."""

    def __init__(self, rucio: Rucio, binary: Path, folder: Path, seed: int) -> None:
        folder.mkdir()
        self.rucio, self.binary, self.folder, self.seed = rucio, binary, folder, seed
        self.world = catalogue.new_world(seed, folder / "disks")
        self.faults: set[str] = set()
        self.began = time.monotonic()

    def run(self) -> int:
        """Prints the faults, and returns their number."""
        self.rucio.reset()
        catalogue.fill(self.rucio, self.world)
        self.judge("fill Rucio", [])
        with dapple_node(self.binary, self.folder / "database") as cluster:
            with dapple_node(self.binary, self.folder / "rest") as second:
                clusters = {DATABASE: cluster, REST: second}
                self.copy_in("first copy", clusters)
                catalogue.change(self.rucio, self.world)
                self.copy_in("second copy", clusters)
                catalogue.change_again(self.rucio, self.world)
                self.copy_in("last copy", clusters)
            before, copied = self.read_rucio(), self.read(cluster)
            self.judge("work with a mover", self.work_with_mover(cluster, before))
            self.judge("work without a mover", self.work(cluster, work.AFTER_MOVER))
            self.go_back(cluster, before, copied)
        return len(self.faults)

    def judge(self, step: str, faults: Iterable[str]) -> None:
        """Prints the faults of a step that no earlier step had."""
        new = [fault for fault in dict.fromkeys(faults) if fault not in self.faults]
        self.faults.update(new)
        print(f"seed {self.seed}, {time.monotonic() - self.began:3.0f} s: {step}", flush=True)
        for fault in new:
            print(f"    FAIL {fault}", flush=True)

    def read_rucio(self) -> Catalogue:
        return rucio_tables.catalogue_of(rucio_tables.dump(self.rucio))

    def read(self, cluster: Dapple) -> Catalogue:
        return dapple_api.read(cluster.api, {row["account"] for row in self.rucio.sql("SELECT account FROM accounts")})

    def copy_in(self, step: str, clusters: dict[str, Dapple]) -> None:
        tables = rucio_tables.dump(self.rucio)
        source = rucio_tables.catalogue_of(tables)
        for way, cluster in clusters.items():
            self.rucio.forget()
            origin = [self.rucio.database] if way == DATABASE else [self.rucio.url, "--from-user", USER, "--from-password-file", cluster.password]
            report = Report(cluster.command("migrate", "--json", "--rate", 0, "--max-delete", 1000, "--from", *origin))
            target = self.read(cluster)
            # Nothing writes to Rucio during the copy, so the command must reach exit code 0.
            faults = [*exit_code(report, 0), *compare.moved_in(source, target, report, way == DATABASE),
                      *compare.purged_too_early(source, target), *compare.totals(tables, source, target, report, way == DATABASE),
                      *report.repeated()]
            self.judge(f"{step} from {way}", (f"from {way}: {fault}" for fault in faults))
        self.judge(f"{step} has only read", self.untouched(tables))

    def untouched(self, before: rucio_tables.Tables) -> Iterator[str]:
        after = rucio_tables.dump(self.rucio)
        for table in KINDS:
            if sorted(map(repr, before[table])) != sorted(map(repr, after[table])):
                yield f"{table}: a command that must only read has changed Rucio's table"

    def work(self, cluster: Dapple, steps: list[work.Step]) -> Iterator[str]:
        for step in steps:
            try:
                step(User(cluster.api, self.world))
            except (Refused, IndexError) as error:  # IndexError: a rule is missing
                yield f"the cluster cannot do {getattr(step, '__name__', step)}: {error}"

    def work_with_mover(self, cluster: Dapple, before: Catalogue) -> Iterator[str]:
        """A greedy mover deletes Rucio's cache, makes the copies that rules wait for, and keeps every file that Rucio used."""
        stored, sets = disks.stored(self.world.root), self.world.sets
        yield from self.work(cluster, work.BEFORE_MOVER)
        # The second run deletes what the copies of the first have released.
        for _ in range(2):
            done = cluster.command("mover", "--once", "--greedy", "--folder", self.world.root, "--rses", f"*\\{catalogue.FAR}")
            # The lost file is intact. The mover refuses to delete it, and counts that as a failed job.
            failures = [line for line in done.stderr.splitlines() if "msg=failed" in line]
            found_again = len(failures) == 1 and ":lost.f0 " in failures[0] and "it is available again" in failures[0]
            if done.returncode != (1 if found_again else 0):
                yield f"the mover exits with {done.returncode}: {done.stderr[-500:]}"
        now, user = disks.stored(self.world.root), User(cluster.api, self.world)
        moved = {did_item(file.did()) for file in sets["rule-moved"].files}
        for replica in before.replicas:
            if replica.in_use and replica.did not in moved and now.get(replica.location or "") != stored.get(replica.location or ""):
                yield f"{replica.item}: Rucio used this file, and a mover has deleted it"
        a, b, c = self.world.disks
        for name, rse, wanted in (("cached", a, False), ("purged", b, False), ("cached-second-copy", b, False), ("lost", a, True), ("suspended", c, True),
                                  ("waiting", b, False), ("replicating", b, True), ("approved-in-rucio", b, True),
                                  ("approved-in-cluster", b, True), ("rule-moved", b, True), ("new-copied", c, True),
                                  ("purged-second-copy", b, False), ("cached-last", a, True), ("cached-kept", a, True),
                                  ("cached-suspended", a, True), ("cached-other-choice", a, True)):
            if any(user.path(rse, file).exists() != wanted for file in sets[name].files):
                yield f"after the mover, files of the dataset {name} are {'missing' if wanted else 'stored'} at {rse}"

    def copy_back(self, cluster: Dapple, *flags: str) -> Report:
        self.rucio.forget()
        return Report(cluster.command("migrate", "--json", "--rate", 0, "--max-delete", 1000, *flags, "--from", cluster.url,
                                      "--from-user", USER, "--from-password-file", cluster.password, url=self.rucio.url))

    def go_back(self, cluster: Dapple, before: Catalogue, copied: Catalogue) -> None:
        self.rucio.sql("UPDATE replicas SET tombstone = created_at WHERE name = %s", HIDDEN)
        source, stored, tables = self.read(cluster), disks.stored(self.world.root), rucio_tables.dump(self.rucio)
        preview = self.copy_back(cluster, "--verify")
        self.judge("preview of the way back", [*exit_code(preview, 1), *self.untouched(tables), *self.warnings(preview)])
        first = self.copy_back(cluster, "--skip-verify")
        self.rucio.run("injector", "cleaner", "evaluator")
        second = self.copy_back(cluster)
        self.judge("way back", [*exit_code(first, 0, 1), *exit_code(second, 0, 1), *first.repeated(), *second.repeated()])
        self.judge("old tombstones", self.keep_hidden(cluster))

        # For a dataset in a container, the undertaker needs a second cycle after the evaluator.
        self.rucio.run("injector", "transmogrifier", "evaluator", "cleaner", "undertaker", "evaluator", "undertaker", "evaluator", "reaper")
        # Rucio would have deleted these without any migration.
        doomed = {replica.location for replica in before.replicas if replica.doomed or replica.released}
        unused = {replica.location for replica in before.replicas if replica.released or not replica.locked and replica.tombstone}
        unused |= {replica.location for replica in before.replicas + source.replicas if replica.state == "BAD" or replica.awaited}
        announced = [one + two for one, two in zip(first.announced(), second.announced())]
        conflicts = {did_item(self.world.sets[name].files[0].did()) for name in ("made-again", "made-again-elsewhere")}
        self.judge("Rucio's daemons", [
            *(fault for fault in compare.moved_back(source, self.read_rucio(), before, copied, second, conflicts)
              if not (fault.startswith("rules: ") and HIDDEN in fault)),
            *self.deletions("the reaper", source, stored, doomed, announced[0], announced[1]),
            *self.overwrites(source), *self.deleted_files_are_gone(), *self.choices_differ()])

        self.rucio.run("repairer", "necromancer")
        self.let_expire()
        self.rucio.run("reaper", greedy=True)
        unneeded = str(User(cluster.api, self.world).path(self.world.disks[0], self.world.sets[work.EXPIRING[-1]].files[0]))
        if stored.pop(unneeded) == disks.stored(self.world.root).get(unneeded):
            self.judge("expiry", [f"{work.EXPIRING[-1]}: its rule has expired and no rule waits for it, but Rucio keeps its file"])
        self.judge("a reaper that needs space", [
            *self.deletions("a reaper that needs space", source, stored, unused, announced[0] + announced[2], announced[1] + announced[3]),
            *self.overwrites(source), *self.listed_files_exist(conflicts), *self.bad_last_copy_stays()])
        if not stored.keys() - disks.stored(self.world.root).keys():
            raise Failed("the reaper has deleted no file, so the check proves nothing")

    def warnings(self, preview: Report) -> Iterator[str]:
        if "Rucio may have old tombstones for up to" not in preview.errors:
            yield "the preview does not warn of old tombstones"
        for name in work.EXPIRING[:-1]:
            if not preview.names("replicas", item := f"{did_item(self.world.sets[name].files[0].did())} at {self.world.disks[0]}"):
                yield f"{item}: it needs a pin, and the preview does not say so"

    def keep_hidden(self, cluster: Dapple) -> Iterator[str]:
        """Looks for old tombstones as the guide says. Only HIDDEN gets a rule, because the command must protect the other files."""
        self.rucio.forget()
        lines = cluster.command("migrate", "--verify", "--from", self.rucio.database).stdout
        file, rse = self.world.sets["monotonic"].files[0], self.world.disks[0]
        if f"tombstone {did_item(file.did())} at {rse}: differs: none instead of 2" in lines:
            User(self.rucio.api, self.world).rule(file, rse)
        else:
            yield f"{HIDDEN}: the comparison from the database does not list its tombstone"

    def let_expire(self) -> None:
        """The lifetimes of work.await_expiring pass, and the transfers of its files and of lock-moves fail."""
        for table, column in (("rules", "expires_at"), ("dids", "expired_at")):
            self.rucio.sql(f"UPDATE {table} SET {column} = {column} - interval '2 days' WHERE starts_with(name, 'expiring-')")
        self.rucio.run("cleaner", "undertaker")
        self.rucio.sql("DELETE FROM requests WHERE starts_with(name, 'expiring-') OR name = 'lock-moves.f0'")

    def deletions(self, actor: str, source: Catalogue, stored: dict[str, disks.Content], expected: set[str | None], files: int,
                  size: int) -> Iterator[str]:
        now = disks.stored(self.world.root)
        gone = {path: content for path, content in stored.items() if now.get(path) != content}
        for replica in source.needed():
            if replica.location in gone:
                yield f"{replica.item}: the cluster uses this file, and Rucio has deleted it"
        sizes = [content.size for path, content in gone.items() if path not in expected]
        if len(sizes) > files or sum(sizes) > size:
            names = ", ".join(sorted(Path(path).name for path in gone if path not in expected))
            yield f"{actor} has deleted {len(sizes)} files ({sum(sizes)} bytes), but {files} ({size} bytes) were announced: {names}"

    def overwrites(self, source: Catalogue) -> Iterator[str]:
        """No conveyor runs, but its requests say what it would write."""
        used = {replica.item for replica in source.replicas if replica.in_use}
        for row in self.rucio.sql("SELECT scope, name, rse FROM requests JOIN rses ON rses.id = dest_rse_id"):
            if (item := f"{did_item(row)} at {row['rse']}") in used:
                yield f"{item}: the cluster uses this file, and Rucio has queued a transfer that overwrites it"

    def deleted_files_are_gone(self) -> Iterator[str]:
        for row in self.rucio.sql("SELECT scope, name FROM dids WHERE name = 'shrinks.f0'"):
            yield f"{did_item(row)}: detached and deleted in the cluster, but still in Rucio"

    def bad_last_copy_stays(self) -> Iterator[str]:
        file, (a, b, _) = self.world.sets["lock-moves"].files[0], self.world.disks
        if {"rse": b} not in self.rucio.sql("SELECT rse FROM locks JOIN rses ON rses.id = rse_id WHERE name = %s", file.name):
            yield f"{file.name}: Rucio's repairer has not moved its lock, so the case proves nothing"
        if not User(self.rucio.api, self.world).path(a, file).exists():
            yield f"{file.name}: its last copy may yet turn out good, and Rucio has deleted it"

    def choices_differ(self) -> Iterator[str]:
        """Without that, the cases of work.outweigh prove nothing."""
        for name in (name for name in self.world.sets if name.endswith("other-choice")):
            chosen = self.rucio.sql("SELECT DISTINCT rse FROM locks JOIN rses ON rses.id = rse_id JOIN rules ON rules.id = rule_id "
                                    "WHERE rules.name = %s AND strpos(rse_expression, '|') > 0", name)
            if chosen != [{"rse": self.world.disks[1]}]:
                yield f"{name}: Rucio's rule was to choose {self.world.disks[1]}, but locks at {chosen}"

    def listed_files_exist(self, conflicts: set[str]) -> Iterator[str]:
        now, rucio = disks.stored(self.world.root), self.read_rucio()
        for replica in rucio.replicas:
            file = rucio.tables["dids"][replica.did].values
            if replica.in_use and replica.did not in conflicts and now.get(replica.location or "") != (file["bytes"], file["adler32"]):
                yield f"{replica.item}: Rucio lists it as {replica.state}, but the disk does not have this file"


def exit_code(report: Report, *allowed: int) -> Iterator[str]:
    if report.exit_code not in allowed:
        lines = [*report.errors.splitlines(), *(" ".join(map(str, line.values())) for line in report.differences)]
        yield f"migrate exits with {report.exit_code}: " + " | ".join(line[:200] for line in lines[:8])
