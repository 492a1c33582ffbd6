// Takes a lock, and counts in the znode /count until Ctrl-C, or until the lock is lost.
// See ../README.md for how to run it, and for what it leaves out.
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;

public class Lock {
    static final HttpClient CLIENT = HttpClient.newHttpClient();
    static final String HELD = "another client holds the lock", LOST = "the lock is lost";

    record Taken(String fence, long sent) {}

    interface Work {
        void run(String fence) throws IOException, InterruptedException;
    }

    /** Returns the body of a successful reply. With a fence, a write needs that lock. Times are in nanoseconds. */
    static String send(String method, String target, String body, String fence, long timeout)
            throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(System.getenv("CURLEW_URL") + target))
                .method(method, BodyPublishers.ofString(body));
        String file = System.getenv().getOrDefault("CURLEW_TOKEN_FILE", "");
        if (!file.isEmpty()) request.header("Authorization", "Bearer " + Files.readString(Path.of(file)).strip());
        if (fence != null) request.header("Curlew-Lock", fence);
        var pending = CLIENT.sendAsync(request.build(), BodyHandlers.ofString());
        try {
            var reply = pending.get(timeout, NANOSECONDS); // the request's own timeout would not cover the body
            String text = reply.body().strip();
            boolean fromNode = reply.headers().firstValue("X-Zxid").isPresent(); // not a proxy's own page
            if (reply.statusCode() / 100 == 2 && fromNode) return text;
            if (text.contains("\"/problems/lock-held\"")) throw new IOException(HELD);
            if (text.contains("\"/problems/lock-lost\"")) throw new IOException(LOST);
            throw new IOException(method + " " + target + ": " + reply.statusCode() + " " + text);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(method + " " + target + ": " + e, e);
        } finally {
            pending.cancel(true);
        }
    }

    /** Waits for the lock, runs the work, and releases the lock. The work must stop when it is interrupted. */
    static void hold(String name, long ttl, Work work) throws IOException, InterruptedException, ExecutionException {
        long lease = ttl * 9 / 10; // leaves time to stop the work
        Taken taken = take("/v1/locks" + name + "?ttl=" + NANOSECONDS.toMillis(ttl) + "ms", lease);
        String entry = "/v1/locks" + name + "?token=" + taken.fence();
        var task = new FutureTask<Void>(() -> { work.run(taken.fence()); return null; });
        var worker = new Thread(task);
        worker.start();
        try {
            long sent = taken.sent(), deadline = sent + lease;
            while (true) {
                long now = System.nanoTime();
                NANOSECONDS.timedJoin(worker, Math.min(sent + ttl / 4 - now, deadline - now));
                sent = System.nanoTime(); // the lease counts from the request, not from the reply
                if (deadline - sent <= 0) throw new IOException(LOST);
                if (task.isDone()) break;
                if (renew(entry, deadline - sent)) deadline = sent + lease;
            }
            task.get(); // throws if the work has failed
        } finally {
            worker.interrupt();
            worker.join();
            release(entry, ttl / 4);
        }
    }

    static Taken take(String target, long timeout) throws IOException, InterruptedException {
        while (true) {
            long sent = System.nanoTime();
            try {
                return new Taken(send("POST", target, "", null, timeout), sent);
            } catch (IOException e) {
                if (!HELD.equals(e.getMessage())) throw e;
            }
            SECONDS.sleep(1);
        }
    }

    static boolean renew(String entry, long timeout) throws IOException, InterruptedException {
        try {
            send("PUT", entry, "", null, timeout);
            return true;
        } catch (IOException e) {
            if (LOST.equals(e.getMessage())) throw e;
            return false;
        }
    }

    static void release(String entry, long timeout) throws InterruptedException {
        try {
            send("DELETE", entry, "", null, timeout);
        } catch (IOException e) {
            // The ttl ends the lock.
        }
    }

    static void count(String fence) throws IOException, InterruptedException {
        System.out.println("working, token " + fence);
        for (long n = 1; ; n++) {
            Thread.sleep(200);
            send("PUT", "/v1/znodes/count", Long.toString(n), fence, SECONDS.toNanos(30));
        }
    }

    public static void main(String[] args) throws IOException, ExecutionException {
        if (args.length != 2) throw new IllegalArgumentException("usage: Lock /NAME TTL_SECONDS");
        var main = Thread.currentThread();
        var ended = new CompletableFuture<Void>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> { main.interrupt(); ended.join(); }));
        try {
            hold(args[0], SECONDS.toNanos(Long.parseLong(args[1])), Lock::count);
        } catch (InterruptedException e) {
            // Ctrl-C
        } finally {
            ended.complete(null);
        }
    }
}
