"""Reads or writes with one of Rucio's clients until it is killed, and prints which node has served each success.

rucio_client.py reads|writes FOLDER
"""
import itertools
import os
import pathlib
import sys
import time

work, home = sys.argv[1], pathlib.Path(sys.argv[2])
url = os.environ["DAPPLE_URL"]
(home / "etc").mkdir()
(home / "etc" / "rucio.cfg").write_text(
    f"[common]\nloglevel = CRITICAL\n[client]\nrucio_host = {url}\nauth_host = {url}\nauth_token_file_path = {home}/token\n"
    "[policy]\npermission = generic\nschema = generic\n")
os.environ["RUCIO_HOME"] = str(home)

from rucio.client import Client  # it reads the configuration when it is imported

client = Client(account="root", auth_type="userpass",
                creds={"username": os.environ["DAPPLE_USER"], "password": os.environ["DAPPLE_PASSWORD"]})
nodes = []
client.session.hooks["response"].append(lambda response, **_: nodes.append(response.headers.get("X-Dapple-Node")))
for number in itertools.count():
    try:
        if work == "reads":
            list(client.list_content("w", "all"))
        else:
            client.add_dataset("w", f"d{number}")
        print("served by", nodes[-1], flush=True)
    except Exception as error:
        print(type(error).__name__, flush=True)
    time.sleep(0.1)
