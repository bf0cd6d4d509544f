package oncelog.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.RawClient;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The command line and the open file limit of {@code oncelog serve}. */
class ServeProcessTest {
  private static final int PARTITIONS = 130;
  private static final int SEGMENTS = 16;

  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void takesAListenerWithAPortAndSettingsFromFileAndFlags() throws Exception {
    String address = "127.0.0.1:" + box.port();
    Path file = Files.write(box.path("server.properties"),
        List.of("num.partitions=2", "log.retention.hours=1", "num.io.threads=8"));
    Child serve = box.spawn(Env.program(), "serve", "--listen", address, "--config", file,
        "--override", "log.retention.hours=2", box.path("data"));
    serve.awaitOutput("event=serving");

    var created = box.own(new Clients(address)).admin()
        .createTopics(List.of(new NewTopic("t", -1, (short) 1)));

    assertEquals(2, created.numPartitions("t").get());
    assertEquals("7200000", created.config("t").get().get("retention.ms").value());
    assertTrue(serve.err().contains("num.io.threads"), serve.err());
  }

  @Test
  void refusesInvalidArgumentsBeforeItCreatesTheDirectory() throws Exception {
    for (String arguments : List.of("--listen 127.0.0.1:x", "--listen 127.0.0.1:65536",
        "--listen [::1", "--listen 127.0.0.1:1", "--override log.retention.hour")) {
      String[] words = arguments.split(" ");
      String errors = box.oncelog("serve", box.path("data"), "--port", 0, List.of(words)).err();
      assertTrue(errors.contains(words[1]), errors);
      assertFalse(Files.exists(box.path("data")));
    }
  }

  @Test
  @Tag("long")
  void servesThousandsOfSegmentsAndStalledConsumersWith1024Descriptors() throws Exception {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      Path directory = Files.createDirectories(box.path("data").resolve("t-" + partition));
      for (long offset = 0; offset < SEGMENTS; offset++) {
        var batch = MemoryRecords.withRecords(offset, Compression.NONE, 0,
            new SimpleRecord(1, new byte[offset < 12 ? 100_000 : 1]));
        Files.write(directory.resolve("%020d.log".formatted(offset)),
            Utils.toArray(batch.buffer()));
      }
    }
    Serve serve = new Serve(box, box.path("data"));
    box.spawn("prlimit", "--nofile=1024", Env.program(), "serve", serve.directory(),
        "--listen", serve.address()).awaitOutput("event=serving");
    RawClient client = box.own(new RawClient(serve));
    // These responses exceed the socket buffers, and each needs other segments.
    for (int offset = 0; offset < 12; offset++) {
      box.own(new RawClient(serve)).sendWithoutReading(fetch(0, PARTITIONS, offset), 11);
    }

    for (int partition = 0; partition < PARTITIONS; partition++) {
      for (int offset = 0; offset < SEGMENTS; offset++) {
        var response = (FetchResponseData) client.call(fetch(partition, partition + 1, offset), 11);
        var data = response.responses().get(0).partitions().get(0);
        assertEquals(0, data.errorCode());
        assertEquals(offset, ((MemoryRecords) data.records()).firstBatch().baseOffset());
      }
    }
    serve.clients().createTopic("more", 100);
    serve.clients().produce("t", "new");
  }

  private static FetchRequestData fetch(int firstPartition, int partitionEnd, long offset) {
    var topic = new FetchTopic().setTopic("t");
    for (int partition = firstPartition; partition < partitionEnd; partition++) {
      topic.partitions().add(new FetchPartition().setPartition(partition).setFetchOffset(offset)
          .setPartitionMaxBytes(150_000));
    }
    return new FetchRequestData().setTopics(List.of(topic));
  }
}
