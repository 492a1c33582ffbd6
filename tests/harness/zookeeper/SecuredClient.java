// SPDX-License-Identifier: Apache-2.0
// Holds ZooKeeper clients with different identities. Reads one JSON request per line, and prints one reply for each.
// The class Handle of secured.py sends them.
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;

public class SecuredClient {
    record Handle(ZooKeeper client, List<String> events) {}

    static final Map<String, Handle> handles = new HashMap<>();
    // Each handle with SASL has its own JAAS section.
    static final Map<String, AppConfigurationEntry[]> sections = new ConcurrentHashMap<>();

    static AppConfigurationEntry loginModule(JsonNode request) {
        var required = AppConfigurationEntry.LoginModuleControlFlag.REQUIRED;
        String name = request.get("name").asText();
        if (request.has("password"))
            return new AppConfigurationEntry("org.apache.zookeeper.server.auth.DigestLoginModule", required,
                Map.of("username", name, "password", request.get("password").asText()));
        return new AppConfigurationEntry("com.sun.security.auth.module.Krb5LoginModule", required,
            Map.of("principal", name, "keyTab", request.get("keytab").asText(), "useKeyTab", "true", "refreshKrb5Config", "true"));
    }

    static Handle connect(String name, JsonNode request) throws Exception {
        var config = new ZKClientConfig();
        config.setProperty("zookeeper.request.timeout", request.get("patience").asText());
        config.setProperty("jute.maxbuffer", "8000000");
        config.setProperty("zookeeper.sasl.client", String.valueOf(request.has("name")));
        if (request.has("name")) {
            sections.put(name, new AppConfigurationEntry[] {loginModule(request)});
            config.setProperty("zookeeper.sasl.clientconfig", name);
            config.setProperty("zookeeper.server.principal", request.get("service").asText());
        }
        if (request.get("netty").asBoolean() || request.has("authority"))
            config.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        if (request.has("authority")) {
            config.setProperty("zookeeper.client.secure", "true");
            config.setProperty("zookeeper.ssl.trustStore.location", request.get("authority").asText());
        }
        if (request.has("key_store"))
            config.setProperty("zookeeper.ssl.keyStore.location", request.get("key_store").asText());
        List<String> events = new CopyOnWriteArrayList<>();
        return new Handle(new ZooKeeper(request.get("hosts").asText(), request.get("timeout").asInt(),
            event -> events.add(event.getPath() == null ? event.getState().name() : event.getType() + " " + event.getPath()), config), events);
    }

    static List<ACL> acl(JsonNode entries) {
        List<ACL> list = new ArrayList<>();
        for (JsonNode entry : entries)
            list.add(new ACL(entry.get(0).asInt(), new Id(entry.get(1).asText(), entry.get(2).asText())));
        return list;
    }

    static Object run(JsonNode request) throws Exception {
        String name = request.get("handle").asText(), command = request.get("command").asText(), path = request.path("path").asText();
        byte[] value = request.path("value").asText().getBytes(StandardCharsets.UTF_8);
        if (command.equals("connect"))
            handles.put(name, connect(name, request));
        ZooKeeper client = handles.get(name).client();
        return switch (command) {
            case "connect", "state" -> client.getState().name();
            case "create" -> client.create(path, value, acl(request.get("acl")), CreateMode.valueOf(request.get("mode").asText()));
            case "get" -> new String(client.getData(path, request.get("watch").asBoolean(), null), StandardCharsets.UTF_8);
            case "set" -> client.setData(path, value, -1).getVersion();
            case "acl" -> client.getACL(path, null).stream().map(e -> List.of(e.getPerms(), e.getId().getScheme(), e.getId().getId())).toList();
            case "whoAmI" -> client.whoAmI().stream().map(info -> List.of(info.getAuthScheme(), info.getUser())).toList();
            case "session" -> client.getSessionId();
            case "events" -> handles.get(name).events();
            case "close" -> client.close(0);
            default -> throw new IllegalArgumentException(command);
        };
    }

    public static void main(String[] arguments) throws Exception {
        Configuration.setConfiguration(new Configuration() {
            @Override
            public AppConfigurationEntry[] getAppConfigurationEntry(String name) {
                return sections.get(name);
            }
        });
        var json = new ObjectMapper();
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        var output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        System.setOut(System.err);
        for (String line; (line = input.readLine()) != null;) {
            Object reply;
            try {
                reply = Map.of("result", run(json.readTree(line)));
            } catch (KeeperException error) {
                reply = Map.of("error", error.code().name());
            } catch (Exception error) {
                reply = Map.of("error", error.toString());
            }
            output.println(json.writeValueAsString(reply));
        }
        System.exit(0);
    }
}
