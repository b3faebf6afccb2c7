"""The steps of the first guide's Go program, with the Python client."""

import zlib
from pathlib import Path

import dapple

catalogue = dapple.Client(user="pipeline", password=Path("pipeline.password").read_text().strip(), folder="store")
folder = Path("store/pipeline").absolute()
for part in range(2):
    name, content = f"part{part}.txt", f"the text of part {part}".encode()
    new = dapple.NewFile(name, len(content), f"file://{folder / name}", adler32=f"{zlib.adler32(content):08x}",
                         meta={"app_part": part}, state="COPYING")
    catalogue.register("pipeline", [new], rse="LOCAL")
    (folder / name).write_bytes(content)
    catalogue.set_state("pipeline", name, "AVAILABLE", rse="LOCAL")
for file in catalogue.files("pipeline", where={"app_part": 1}):
    print(file.name, catalogue.open("pipeline", file.name).read().decode())
    catalogue.unregister("pipeline", file, rse="LOCAL")
    (folder / file.name).unlink()
