"""Joins the group /app/servers with the address in its argument, and prints the members after each change."""
import contextlib
import sys
import curlew

if len(sys.argv) != 2:
    sys.exit("Usage: membership.py ADDRESS")

with contextlib.suppress(KeyboardInterrupt), curlew.Client() as client, client.join("/app/servers", sys.argv[1]):
    for snapshot in client.watch("/app/servers"):
        print(snapshot.state, *snapshot.members, flush=True)
