package oncelog.support;

import java.io.IOException;
import java.nio.file.Path;

/** Kafka or {@code oncelog serve} as a child process. Restarts keep the directory and the port. */
public interface Broker {
  /** Starts or restarts the broker, and waits until it serves clients. */
  Broker start() throws Exception;

  /** Shuts the broker down cleanly. */
  void stop() throws Exception;

  /** The process of the latest start. */
  Child process();

  Path directory();

  int port();

  /** Clients of this broker. They reconnect after a restart. */
  Clients clients();

  /** Ends the broker with SIGKILL. */
  default void kill() {
    process().kill();
  }

  default String address() {
    return "127.0.0.1:" + port();
  }

  /** The broker's log messages since the latest start. */
  default String log() throws IOException {
    return process().err();
  }
}
