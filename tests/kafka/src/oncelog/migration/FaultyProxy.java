package oncelog.migration;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/** Forwards requests to a broker on loopback, and fails or delays chosen ones. */
final class FaultyProxy implements AutoCloseable {
  private record Fault(AtomicInteger countdown, Errors error, Duration delay) {}

  private final ServerSocket listener;
  private final int brokerPort;
  private final Map<ApiKeys, Fault> faults = new ConcurrentHashMap<>();

  FaultyProxy(int port, int brokerPort) throws IOException {
    listener = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    this.brokerPort = brokerPort;
    inBackground(this::accept);
  }

  /** The broker does not see the API's request with this number, counted from 1. */
  void fail(ApiKeys api, int number, Errors error) {
    faults.put(api, new Fault(new AtomicInteger(number), error, Duration.ZERO));
  }

  /** The broker handles that request, but its response is held back. */
  void delay(ApiKeys api, int number, Duration delay) {
    faults.put(api, new Fault(new AtomicInteger(number), Errors.NONE, delay));
  }

  boolean hasInjectedAll() {
    return faults.values().stream().allMatch(fault -> fault.countdown().get() <= 0);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }

  private static void inBackground(Runnable task) {
    Thread thread = new Thread(task, "proxy");
    thread.setDaemon(true);
    thread.start();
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
      while (true) {
        writeFrame(client, respond(readFrame(client), broker));
      }
    } catch (IOException | InterruptedException closed) {
      // Either side has closed its connection.
    }
  }

  private ByteBuffer respond(ByteBuffer request, Socket broker)
      throws IOException, InterruptedException {
    Fault fault = faults.get(ApiKeys.forId(request.getShort(0)));
    boolean isDue = fault != null && fault.countdown().decrementAndGet() == 0;
    if (isDue && fault.error() != Errors.NONE) {
      return errorResponse(request, fault.error());
    }
    writeFrame(broker, request);
    ByteBuffer response = readFrame(broker);
    if (isDue) {
      Thread.sleep(fault.delay().toMillis());
    }
    return response;
  }

  private static ByteBuffer errorResponse(ByteBuffer bytes, Errors error) {
    RequestHeader header = RequestHeader.parse(bytes);
    AbstractRequest request = AbstractRequest.parseRequest(
        header.apiKey(), header.apiVersion(), new ByteBufferAccessor(bytes)).request;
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
