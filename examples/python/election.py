import socket
import curlew

client = curlew.Client()  # CURLEW_URL=n1,n2,n3
config = client.watch("/app/config")

while True:
    try:
        with client.lock("/app/leader", label=socket.gethostname()) as leader:
            while True:
                plan = config.snapshot.znodes["/app/config/plan"].json()
                leader.put("/app/result", plan["greeting"])  # fenced
                leader.sleep(plan["seconds"])  # raises when the lock is lost
    except curlew.Error as error:
        if error.type not in ("lock-lost", "unavailable"):
            raise
