"""Writes and reads through a load balancer with Rucio's client until standard input ends.

client.py URL CA LABEL prints "ready" once it is logged in, and at the end what it has written and every error, in JSON.
"""
import json
import sys
import threading
import traceback

from rucio.client import Client

THREADS = 4


def work(number, ended, done, errors):
    url, authority, label = sys.argv[1:]
    client = Client(rucio_host=url, auth_host=url, ca_cert=authority, account="root", auth_type="userpass",
                    creds={"username": "ddmlab", "password": "long secret"})
    count = 0
    while not ended.is_set():
        count += 1
        dataset, file = (f"{label}-{number}-{count}-{kind}" for kind in ("dataset", "file"))
        try:
            client.add_dataset("test", dataset)
            client.add_replica("DISK", "test", file, 1, "00000001")
            client.attach_dids("test", dataset, [{"scope": "test", "name": file}])
            found = [did["name"] for did in client.list_content("test", dataset)]
            if found != [file]:
                errors.append(f"{dataset} has {found} after its file was attached")
            done.append([dataset, file])
        except Exception:
            errors.append(f"{dataset}: {traceback.format_exc(limit=-3)}")


def main():
    ended, done, errors = threading.Event(), [], []
    threads = [threading.Thread(target=work, args=(number, ended, done, errors)) for number in range(THREADS)]
    for thread in threads:
        thread.start()
    print("ready", flush=True)
    sys.stdin.read()
    ended.set()
    for thread in threads:
        thread.join()
    print(json.dumps({"done": done, "errors": errors}), flush=True)


main()
