package oncelog.support;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** {@code oncelog serve} on loopback. */
public final class Serve implements Broker {
  private final Sandbox box;
  private final Path directory;
  private final int port;
  private final List<String> options;
  private final Clients clients;
  private Child process;

  public Serve(Sandbox box, Path directory, String... options) throws IOException {
    this(box, directory, box.port(), options);
  }

  /** Serves on a given port, such as that of a stopped Kafka node. */
  public Serve(Sandbox box, Path directory, int port, String... options) {
    this.box = box;
    this.directory = directory;
    this.port = port;
    this.options = List.of(options);
    clients = box.own(new Clients(address()));
  }

  @Override
  public Serve start() throws Exception {
    process = box.spawn(Env.program(), "serve", directory, "--port", port, options);
    process.awaitOutput("event=serving");
    return this;
  }

  @Override
  public void stop() throws Exception {
    process.stop().ok();
  }

  @Override
  public Child process() {
    return process;
  }

  @Override
  public Path directory() {
    return directory;
  }

  @Override
  public int port() {
    return port;
  }

  @Override
  public Clients clients() {
    return clients;
  }
}
