// Sends requests with Java's default client. __init__.py describes the input and the output.
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.HexFormat;

public class Client {
    static final HttpClient CLIENT = HttpClient.newHttpClient();
    static BufferedReader stream;

    static BufferedReader lines(InputStream input) {
        return new BufferedReader(new InputStreamReader(input, UTF_8));
    }

    static String run(String[] fields) throws Exception {
        if (fields[0].equals("line")) return HexFormat.of().formatHex((stream.readLine() + "\n").getBytes(UTF_8));
        if (fields[0].equals("close")) {
            stream.close();
            return "";
        }
        var request = HttpRequest.newBuilder(URI.create(fields[2])).method(fields[1], switch (fields[3]) {
            case "chunks" -> BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(fields[4].getBytes(UTF_8)));
            case "whole" -> BodyPublishers.ofString(fields[4]);
            default -> BodyPublishers.noBody();
        });
        for (int i = 5; i < fields.length; i += 2) {
            if (fields[i].equals("Expect")) request.expectContinue(true);
            else request.header(fields[i], fields[i + 1]);
        }
        var reply = CLIENT.send(request.build(), BodyHandlers.ofInputStream());
        String head = (reply.version() == HttpClient.Version.HTTP_2 ? 2 : 1) + "\t" + reply.statusCode() + "\t"
                + reply.headers().firstValue("ETag").orElse("") + "\t";
        if (fields[0].equals("send")) return head + HexFormat.of().formatHex(reply.body().readAllBytes());
        stream = lines(reply.body());
        return head;
    }

    public static void main(String[] args) throws Exception {
        var input = lines(System.in);
        for (String line; (line = input.readLine()) != null; ) System.out.println(run(line.split("\t", -1)));
    }
}
