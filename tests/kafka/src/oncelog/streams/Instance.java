package oncelog.streams;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import oncelog.support.Child;
import oncelog.support.Sandbox;
import org.apache.kafka.common.utils.Utils;

/** One process of {@link OrdersApplication}. Restarts keep its process id. */
final class Instance {
  private final Sandbox box;
  private final Path state;
  private final List<String> settings;
  private Child process;

  Instance(Sandbox box, String name, List<String> common, String... own) throws Exception {
    this.box = box;
    state = box.path(name);
    settings = new ArrayList<>(common);
    settings.addAll(List.of(own));
    settings.add("state.dir=" + state);
  }

  void start() throws Exception {
    Files.createDirectories(state);
    process = box.java(OrdersApplication.class.getName(), settings);
  }

  /**
   * Kills the process and deletes its stores, which exactly-once processing cannot reuse anyway.
   *
   * <p>Streams 4.4 can lose results when it finds such a store; see {@link StaleStoreTest}.
   */
  void kill() throws Exception {
    process.kill();
    deleteStores(state.resolve(OrdersApplication.GROUP));
  }

  static void deleteStores(Path applicationDirectory) throws Exception {
    try (var tasks = Files.newDirectoryStream(applicationDirectory, "*_*")) {
      for (Path task : tasks) {
        Utils.delete(task.toFile());
      }
    }
  }

  void wipeState() throws Exception {
    Utils.delete(state.toFile());
  }

  void signal(String name) throws Exception {
    process.signal(name);
  }

  /** Whether the instance has finished rebalancing and restoring. Fails if it has exited. */
  boolean isRunning() throws Exception {
    if (!process.isAlive()) {
      throw new AssertionError("an instance exited:\n" + process.err());
    }
    return process.out().endsWith("RUNNING\n");
  }
}
