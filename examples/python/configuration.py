"""Prints the settings below /app/config, and again after each change or outage."""
import contextlib
import curlew

with contextlib.suppress(KeyboardInterrupt), curlew.Client() as client:
    for snapshot in client.watch("/app/config"):
        settings = {path: znode.text for path, znode in snapshot.znodes.items() if znode.data}
        print(snapshot.state, snapshot.error or settings, flush=True)
