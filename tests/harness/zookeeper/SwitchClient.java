// SPDX-License-Identifier: Apache-2.0
// Runs one session of ZooKeeper's Java client per input line: java SwitchClient.java
//   NAME HOSTS write          creates sequential znodes in /writes; prints each with its stat
//   NAME HOSTS lock FILE      takes the lock /contended as kazoo does; logs each hold in FILE
//   NAME HOSTS watch PATH...  watches these znodes once, and reads /secret when one changes
// Each output line begins with NAME. Each session creates the ephemeral /alive/NAME-N when it connects for the Nth
// time.
import static java.nio.file.StandardOpenOption.APPEND;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.Semaphore;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

public class SwitchClient implements Watcher {
    interface Step {
        void run() throws Exception;
    }

    static final int TIMEOUT_MS = 30000, PAUSE_MS = 10;
    final String name;
    final ZooKeeper zk;
    int connections;

    SwitchClient(String name, String hosts) throws Exception {
        this.name = name;
        synchronized (this) { // process() must wait until `zk` is set
            zk = new ZooKeeper(hosts, TIMEOUT_MS, this);
            zk.addAuthInfo("digest", "ann:secret".getBytes());
        }
    }

    void say(String text) {
        System.out.println(name + " " + text);
    }

    // Repeats a step after a lost connection. Any other failure ends the program.
    void retry(Step step) {
        while (true) {
            try {
                step.run();
                return;
            } catch (KeeperException.ConnectionLossException lost) {
                continue; // the client delays the next request until it has tried to reconnect
            } catch (Exception failure) {
                say("failed " + failure);
                System.exit(1);
            }
        }
    }

    @Override
    public synchronized void process(WatchedEvent event) {
        if (event.getType() != Event.EventType.None) {
            retry(() -> say("event " + event.getPath() + " " + new String(zk.getData("/secret", false, null))));
        } else if (event.getState() == Event.KeeperState.SyncConnected) {
            say("session " + Long.toHexString(zk.getSessionId()));
            zk.create("/alive/" + name + "-" + ++connections, null, OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL, (code, path, context, made) -> {}, null);
        } else if (event.getState() != Event.KeeperState.Disconnected) {
            say("failed " + event.getState());
        }
    }

    void write() throws Exception {
        Stat stat = new Stat();
        String path = zk.create("/writes/java-", "java".getBytes(), OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_SEQUENTIAL, stat);
        say("wrote " + path + " " + stat.toString().trim());
        Thread.sleep(PAUSE_MS);
    }

    // Can be restarted at any point, because the queue shows whether a request that lost its reply was applied.
    void lock(Path turns) throws Exception {
        Semaphore changed = new Semaphore(0);
        List<String> queue = zk.getChildren("/contended", event -> changed.release());
        queue.sort(Comparator.comparing(entry -> entry.substring(entry.length() - 10)));
        if (queue.stream().noneMatch(entry -> entry.startsWith("java"))) {
            zk.create("/contended/java__lock__", null, OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
        } else if (!queue.get(0).startsWith("java")) {
            changed.acquire();
        } else {
            Files.writeString(turns, "in " + queue.get(0) + "\n", APPEND);
            Thread.sleep(PAUSE_MS);
            Files.writeString(turns, "out " + queue.get(0) + "\n", APPEND);
            retry(() -> release("/contended/" + queue.get(0)));
            say("locked");
        }
    }

    void release(String entry) throws Exception {
        try {
            zk.delete(entry, -1);
        } catch (KeeperException.NoNodeException deleted) {
            return; // deleted by an attempt that lost its reply
        }
    }

    void work(String job, String[] arguments) {
        if (job.equals("watch")) {
            for (String path : arguments) {
                retry(() -> zk.getData(path, true, null));
            }
            say("watching");
            return;
        }
        while (true) {
            retry(job.equals("write") ? this::write : () -> lock(Path.of(arguments[0])));
        }
    }

    public static void main(String[] unused) throws Exception {
        for (Scanner input = new Scanner(System.in); input.hasNextLine();) {
            String[] words = input.nextLine().split(" ");
            SwitchClient client = new SwitchClient(words[0], words[1]);
            new Thread(() -> client.work(words[2], Arrays.copyOfRange(words, 3, words.length))).start();
        }
        System.exit(0);
    }
}
