"""Moves a catalogue from Rucio into Dapple and back, and compares both sides and the disks. See README.md."""
import argparse
import contextlib
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def reasons_to_skip() -> list[str]:
    sys.path.append(str(ROOT / "test" / "peers"))
    from rucio_server import missing
    return list(missing())


def main() -> int:
    parser = argparse.ArgumentParser(prog="check-rucio roundtrip", description=__doc__)
    parser.add_argument("seeds", nargs="*", type=int, default=[1], metavar="SEED", help="each seed gives another catalogue (default: 1)")
    parser.add_argument("--binary", type=Path, help="the dapple to check; by default, it is built from this tree")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="keep the disks, nodes and logs in this new folder")
    arguments = parser.parse_args()
    if why := reasons_to_skip():
        print("SKIP: " + "; ".join(why))
        return 0
    # These need the modules that may be missing.
    from servers import Rucio, rucio_server
    from trip import Trip

    with contextlib.ExitStack() as stack:
        if arguments.keep:
            arguments.keep.mkdir()
        folder = (arguments.keep or Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="roundtrip-")))).resolve()
        urls = stack.enter_context(rucio_server(folder / "rucio.log"))
        binary = (arguments.binary or folder / "dapple").resolve()
        if not arguments.binary:
            subprocess.run(["go", "run", "-exec", f"cp -t '{folder}'", "./cmd/dapple"], cwd=ROOT, check=True)
        rucio = stack.enter_context(contextlib.closing(Rucio(*urls)))
        faults = sum(Trip(rucio, binary, folder / f"seed-{seed}", seed).run() for seed in arguments.seeds)
    print(f"FAILED with {faults} faults" if faults else "passed")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
