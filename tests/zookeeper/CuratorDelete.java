// SPDX-License-Identifier: Apache-2.0
// Deletes a subtree with Curator. Arguments: the hosts and the path.
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;

public class CuratorDelete {
    public static void main(String[] arguments) throws Exception {
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new RetryOneTime(100))) {
            client.start();
            client.delete().deletingChildrenIfNeeded().forPath(arguments[1]);
        }
    }
}
