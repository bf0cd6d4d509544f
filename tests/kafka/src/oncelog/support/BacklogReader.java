package oncelog.support;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Fetches the start of partition 0 repeatedly, at little cost to the client: responses go to one
 * direct buffer, and batch headers are read only the first time that a page is returned.
 */
public final class BacklogReader implements AutoCloseable {
  /** {@code batchBytes} excludes a partial batch at the end. */
  private record Page(int bytes, int batchBytes, long nextOffset) {}

  private static final int FETCH_BYTES = 1 << 20;
  private static final RequestHeader HEADER =
      new RequestHeader(ApiKeys.FETCH, (short) 12, "backlog", 0);

  private final SocketChannel channel;
  private final String topic;
  private final IsolationLevel isolation;
  private final long backlogBytes;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(2 * FETCH_BYTES);
  private final Map<Long, Page> pages = new HashMap<>(); // by fetch offset

  /** The partition must have at least {@code backlogBytes} that the isolation level can read. */
  public BacklogReader(Broker leader, String topic, IsolationLevel isolation, long backlogBytes)
      throws IOException {
    this.topic = topic;
    this.isolation = isolation;
    this.backlogBytes = backlogBytes;
    channel = SocketChannel.open(new InetSocketAddress("127.0.0.1", leader.port()));
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
  }

  /** Reads the whole backlog until the time is over, and returns the rate in MB/s. */
  public double read(long durationNs) throws IOException {
    long total = 0;
    long start = System.nanoTime();
    do {
      long bytes = 0;
      for (long offset = 0; bytes < backlogBytes; ) {
        Page page = fetch(offset);
        bytes += page.batchBytes;
        offset = page.nextOffset;
      }
      total += bytes;
    } while (System.nanoTime() - start < durationNs);
    return total * 1e3 / (System.nanoTime() - start);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private Page fetch(long offset) throws IOException {
    var wanted = new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(FETCH_BYTES);
    var request = new FetchRequestData().setIsolationLevel(isolation.id()).setMaxBytes(FETCH_BYTES)
        .setMinBytes(1).setMaxWaitMs(10_000)
        .setTopics(List.of(new FetchTopic().setTopic(topic).setPartitions(List.of(wanted))));
    channel.write(ByteBuffer.wrap(RawClient.frame(HEADER, request)));
    var response = (FetchResponseData)
        AbstractResponse.parseResponse(receive(receive(4).getInt()), HEADER).data();
    Errors.forCode(response.errorCode()).maybeThrow();
    var partition = response.responses().get(0).partitions().get(0);
    Errors.forCode(partition.errorCode()).maybeThrow();
    var records = FetchResponse.recordsOrFail(partition);
    Page page = pages.get(offset);
    if (page == null || page.bytes != records.sizeInBytes()) {
      int batchBytes = 0;
      long nextOffset = offset;
      for (var batch : records.batches()) {
        batchBytes += batch.sizeInBytes();
        nextOffset = batch.nextOffset();
      }
      if (batchBytes == 0) {
        throw new IllegalStateException(topic + " has no batch at offset " + offset);
      }
      page = new Page(records.sizeInBytes(), batchBytes, nextOffset);
      pages.put(offset, page);
    }
    return page;
  }

  private ByteBuffer receive(int bytes) throws IOException {
    buffer.clear().limit(bytes);
    while (buffer.hasRemaining()) {
      if (channel.read(buffer) < 0) {
        throw new EOFException("the broker closed the connection");
      }
    }
    return buffer.flip();
  }
}
