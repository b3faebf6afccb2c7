"""Writes once for each line of input, and then prints a line. The arguments are a token and the URLs of nodes."""

import sys

import dapple

client = dapple.Client(sys.argv[2:], token=sys.argv[1])
for line in sys.stdin:
    client.request("POST", "/accounts/root/scopes/" + line.strip())
    print("done", flush=True)
