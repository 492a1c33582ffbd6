import signal
import socket
import sys
import curlew

for number in (signal.SIGINT, signal.SIGTERM):
    signal.signal(number, lambda *_: sys.exit())  # leaves the blocks, and so frees the lock

with curlew.Client() as client:  # CURLEW_URL=n1,n2,n3
    while True:
        try:
            with client.lock("/app/leader", label=socket.gethostname()) as leader, client.watch("/app/config") as config:
                while True:
                    plan = config.snapshot.znodes["/app/config/plan"].json()
                    leader.put("/app/result", plan["greeting"])  # fenced
                    leader.sleep(plan["seconds"])  # raises when the lock is lost
        except (curlew.LockLost, curlew.Unavailable):
            pass
