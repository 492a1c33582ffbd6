// SPDX-License-Identifier: Apache-2.0
// Takes a lock repeatedly with Curator. While it holds the lock, it creates and deletes a file, which fails if another
// holder has created it.
// Usage: java CuratorWorker.java HOSTS LOCK FILE TIMES
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;

public class CuratorWorker {
    public static void main(String[] arguments) throws Exception {
        Path file = Path.of(arguments[2]);
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], 15000, 10000, new RetryForever(50))) {
            client.start();
            InterProcessMutex mutex = new InterProcessMutex(client, arguments[1]);
            for (int left = Integer.parseInt(arguments[3]); left > 0; left--) {
                mutex.acquire();
                Files.createFile(file);
                Thread.sleep(5);
                Files.delete(file);
                mutex.release();
                System.out.println(left);
            }
        }
    }
}
