"""The output of dapple migrate --json."""
import json
import re
import subprocess
from collections import Counter

from api import Json

# The kinds of items under which the report may name a row of a table.
KINDS = {
    "accounts": "account", "account_attr_map": "account attribute", "account_map": "identity", "account_limits": "account limit",
    "account_glob_limits": "global account limit", "scopes": "scope", "rses": "RSE", "rse_attr_map": "RSE attribute",
    "rse_protocols": "protocol", "rse_limits": "RSE limit", "distances": "distance", "transfer_limits": "transfer limit",
    "configs": "option|configuration option", "quarantined_replicas": "quarantined file", "dids": "file|collection",
    "did_meta": "file|collection", "contents": "attachment", "archive_contents": "constituent", "replicas": "replica|tombstone",
    "bad_replicas": "declaration", "rules": "rule", "subscriptions": "subscription",
}
ANNOUNCEMENT = re.compile(r"Rucio's reaper will delete (\d+) files? \((\d+) bytes?\)(?:, and (\d+) more \((\d+) bytes?\))?")


class Report:
    def __init__(self, done: subprocess.CompletedProcess[str]) -> None:
        self.exit_code, self.errors = done.returncode, done.stderr
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        self.differences = [line for line in lines if "counts" not in line]
        self.summaries = [line for line in lines if "counts" in line]
        # The last summary is that of the comparison.
        self.last: Json = self.summaries[-1] if self.summaries else {}
        self.tables: dict[str, Json] = {row["table"]: row for row in self.last.get("tables") or []}
        self.not_readable: list[str] = self.last.get("not_readable") or []

    def left_out(self, table: str) -> list[Json]:
        return self.tables.get(table, {}).get("left_out") or []

    def changed(self, table: str) -> list[Json]:
        return [entry for summary in self.summaries for entry in summary.get("changed") or [] if re.fullmatch(KINDS[table], entry["kind"])]

    def names(self, table: str, item: str) -> bool:
        """Reports whether the row is listed as left out, changed or different."""
        items = [name for entry in self.left_out(table) + self.changed(table) for name in entry.get("items") or []]
        items += [line["item"] for line in self.differences if re.fullmatch(KINDS[table], line["kind"])]
        if table == "account_map":
            items += self.last.get("users_without_login") or []
        wanted = words(item)[:-1] if table == "bad_replicas" else words(item)  # without the state
        return any(not Counter(wanted) - Counter(words(name)) for name in items)

    def repeated(self) -> list[str]:
        """Returns a fault for each item that a line of the report counts more than once."""
        return [f"{item}: counted {n} times as: {entry['reason']}" for summary in self.summaries for entry in summary.get("changed") or []
                for item, n in Counter(entry.get("items") or []).items() if n > 1]

    def unnamed(self, table: str) -> int:
        """Returns how many rows the report counts as left out without a name."""
        return sum(entry["count"] - len(entry.get("items") or []) for entry in self.left_out(table))

    def announced(self) -> tuple[int, int, int, int]:
        """Returns the files and bytes that the reaper will delete, and those that it will delete when it needs space."""
        match = ANNOUNCEMENT.search(self.errors)
        files, size, cached_files, cached_size = (int(number or 0) for number in match.groups()) if match else (0, 0, 0, 0)
        return files, size, cached_files, cached_size


def words(item: str) -> list[str]:
    return re.split(r"[ ,]+", item)
