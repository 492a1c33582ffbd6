// SPDX-License-Identifier: Apache-2.0
// Holds Curator's mutex at /curator/mutex, and two read locks at /curator/shared. One more client waits at each lock.
// Prints "LOST" when a client's session has ended, and exits at the end of its input.
// Usage: java CuratorHolder.java HOSTS
import java.util.concurrent.Executors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;

public class CuratorHolder {
    static CuratorFramework connect(String hosts) {
        CuratorFramework client = CuratorFrameworkFactory.newClient(hosts, 40000, 40000, new RetryForever(50));
        client.getConnectionStateListenable().addListener((unused, state) -> {
            if (state == ConnectionState.LOST) System.out.println(state);
        });
        client.start();
        return client;
    }

    static void queue(InterProcessMutex lock) {
        Executors.newSingleThreadExecutor().submit(() -> {
            lock.acquire();
            return null;
        });
    }

    public static void main(String[] arguments) throws Exception {
        String hosts = arguments[0];
        new InterProcessMutex(connect(hosts), "/curator/mutex").acquire();
        queue(new InterProcessMutex(connect(hosts), "/curator/mutex"));
        for (int i = 0; i < 2; i++) new InterProcessReadWriteLock(connect(hosts), "/curator/shared").readLock().acquire();
        queue(new InterProcessReadWriteLock(connect(hosts), "/curator/shared").writeLock());
        System.in.read();
        System.exit(0);
    }
}
