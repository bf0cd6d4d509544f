package oncelog.migration;

import java.util.List;
import oncelog.support.Env;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;

/** Runs {@code oncelog migrate} with one build of librdkafka. */
record Migrator(Sandbox box, List<String> environment) {
  static Migrator withSystemLibrary(Sandbox box) {
    return new Migrator(box, List.of());
  }

  /** Installs the release in tests/kafka/clients/requirements.txt if it is missing. */
  static Migrator withCurrentLibrary(Sandbox box) throws Exception {
    Outcome path = box.run(Env.source().resolve("tests/kafka/clients/run"), "librdkafka").ok();
    return new Migrator(box, List.of("ONCELOG_LIBRDKAFKA=" + path.out().strip()));
  }

  Outcome run(Object... arguments) throws Exception {
    return box.run("env", environment, Env.program(), "migrate", arguments);
  }
}
