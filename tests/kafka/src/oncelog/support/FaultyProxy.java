package oncelog.support;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/**
 * Forwards requests to a broker on loopback, and fails chosen ones, or delays or drops their
 * responses. Pipelined requests stay pipelined. Every request must have a response.
 */
public final class FaultyProxy implements AutoCloseable {
  /** Sees an API's responses, and decides which are dropped. */
  public interface Filter {
    /** {@code isLost} means that the response follows a dropped one, and is dropped anyway. */
    boolean drops(ApiMessage request, ApiMessage response, boolean isLost);
  }

  private record Fault(AtomicInteger countdown, Errors error, Duration delay) {}

  /** A request that awaits its response. */
  private record Pending(ByteBuffer request, Errors error, Duration delay) {}

  private static final Pending END = new Pending(null, Errors.NONE, Duration.ZERO);
  /** After a dropped response, the connection is closed once the client is idle for this long. */
  private static final long IDLE_MS = 20;

  private final ServerSocket listener;
  private final int brokerPort;
  private final Map<ApiKeys, Fault> faults = new ConcurrentHashMap<>();
  private final Map<ApiKeys, Filter> filters = new ConcurrentHashMap<>();

  public FaultyProxy(int port, int brokerPort) throws IOException {
    listener = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    this.brokerPort = brokerPort;
    inBackground(this::accept);
  }

  /** The broker does not see the API's request with this number, counted from 1. */
  public void fail(ApiKeys api, int number, Errors error) {
    faults.put(api, new Fault(new AtomicInteger(number), error, Duration.ZERO));
  }

  /** The broker handles that request, but its response is held back. */
  public void delay(ApiKeys api, int number, Duration delay) {
    faults.put(api, new Fault(new AtomicInteger(number), Errors.NONE, delay));
  }

  /** A dropped response closes its connection, after the broker has handled the later requests. */
  public void filter(ApiKeys api, Filter filter) {
    filters.put(api, filter);
  }

  public boolean hasInjectedAll() {
    return faults.values().stream().allMatch(fault -> fault.countdown().get() <= 0);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }

  private static void inBackground(Runnable task) {
    Thread.ofPlatform().name("proxy").daemon().start(task);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        inBackground(() -> serve(client));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private void serve(Socket client) {
    try (client; Socket broker = new Socket(InetAddress.getLoopbackAddress(), brokerPort)) {
      client.setTcpNoDelay(true);
      broker.setTcpNoDelay(true);
      BlockingQueue<Pending> pending = new LinkedBlockingQueue<>();
      inBackground(() -> forwardRequests(client, broker, pending));
      forwardResponses(broker, client, pending);
    } catch (IOException | InterruptedException closed) {
      // Either side has closed its connection.
    }
  }

  private void forwardRequests(Socket client, Socket broker, BlockingQueue<Pending> pending) {
    try {
      while (true) {
        ByteBuffer request = readFrame(client);
        Fault fault = faults.get(apiOf(request));
        Pending next = fault != null && fault.countdown().decrementAndGet() == 0
            ? new Pending(request, fault.error(), fault.delay())
            : new Pending(request, Errors.NONE, Duration.ZERO);
        if (next.error() == Errors.NONE) {
          writeFrame(broker, request.duplicate());
        }
        pending.add(next);
      }
    } catch (IOException closed) {
      pending.add(END);
    }
  }

  private void forwardResponses(Socket broker, Socket client, BlockingQueue<Pending> pending)
      throws IOException, InterruptedException {
    boolean isLost = false;
    Pending next = pending.take();
    while (next != null && next != END) {
      ByteBuffer response = next.error() == Errors.NONE
          ? readFrame(broker) : errorResponse(next.request().duplicate(), next.error());
      Thread.sleep(next.delay());
      isLost |= drops(next.request(), response.duplicate(), isLost);
      if (!isLost) {
        writeFrame(client, response);
      }
      next = isLost ? pending.poll(IDLE_MS, TimeUnit.MILLISECONDS) : pending.take();
    }
  }

  private boolean drops(ByteBuffer request, ByteBuffer response, boolean isLost) {
    Filter filter = filters.get(apiOf(request));
    if (filter == null) {
      return false;
    }
    RequestHeader header = RequestHeader.parse(request);
    return filter.drops(parseBody(header, request).data(),
        AbstractResponse.parseResponse(response, header).data(), isLost);
  }

  private static ApiKeys apiOf(ByteBuffer request) {
    return ApiKeys.forId(request.getShort(0));
  }

  private static AbstractRequest parseBody(RequestHeader header, ByteBuffer body) {
    return AbstractRequest.parseRequest(
        header.apiKey(), header.apiVersion(), new ByteBufferAccessor(body)).request;
  }

  private static ByteBuffer errorResponse(ByteBuffer bytes, Errors error) {
    RequestHeader header = RequestHeader.parse(bytes);
    AbstractRequest request = parseBody(header, bytes);
    ResponseHeader reply = header.toResponseHeader();
    return RequestUtils.serialize(reply.data(), reply.headerVersion(),
        request.getErrorResponse(0, error.exception()).data(), header.apiVersion());
  }

  private static ByteBuffer readFrame(Socket socket) throws IOException {
    var input = new DataInputStream(socket.getInputStream());
    byte[] frame = new byte[input.readInt()];
    input.readFully(frame);
    return ByteBuffer.wrap(frame);
  }

  private static void writeFrame(Socket socket, ByteBuffer frame) throws IOException {
    socket.getOutputStream().write(
        ByteBuffer.allocate(4 + frame.remaining()).putInt(frame.remaining()).put(frame).array());
  }
}
