// SPDX-License-Identifier: Apache-2.0
// The Curator clients of starved.py, with the commands `hold` and `lost` of starved_clients.py. Each client chooses its
// first node at random.
// Usage: java StarvedHolders.java curator HOST:PORT,... AUTHORITY
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;

public class StarvedHolders {
    private static final int TIMEOUT_MS = 10000;
    private static final Set<CuratorFramework> lost = ConcurrentHashMap.newKeySet();

    private static void hold(String hosts, int number) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(hosts, TIMEOUT_MS, TIMEOUT_MS, new RetryForever(50));
        client.getConnectionStateListenable().addListener((changed, state) -> {
            if (state == ConnectionState.LOST)
                lost.add(changed);
        });
        client.start();
        new InterProcessMutex(client, "/locks/" + number).acquire();
    }

    public static void main(String[] arguments) throws Exception {
        System.setProperty("zookeeper.client.secure", "true");
        System.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        System.setProperty("zookeeper.ssl.trustStore.location", arguments[2]);
        for (Scanner input = new Scanner(System.in); input.hasNextLine();) {
            String[] words = input.nextLine().split(" ");
            int count = words[0].equals("hold") ? Integer.parseInt(words[1]) : 0;
            for (int number = 0; number < count; number++)
                hold(arguments[1], number);
            System.out.println(words[0].equals("hold") ? count : lost.size());
        }
        Runtime.getRuntime().halt(0);
    }
}
