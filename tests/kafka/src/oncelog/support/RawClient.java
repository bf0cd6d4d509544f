package oncelog.support;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Sends requests exactly as given, without the checks and retries of Kafka's clients. */
public final class RawClient implements AutoCloseable {
  private final Socket socket;

  public RawClient(Broker broker) throws IOException {
    socket = new Socket("127.0.0.1", broker.port());
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) Wait.LIMIT.toMillis());
  }

  private RequestHeader send(ApiMessage request, int version) throws IOException {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    var header = new RequestHeader(api, (short) version, "raw", 0);
    ByteBuffer body =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    socket.getOutputStream().write(
        ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array());
    return header;
  }

  /** Waits for the response to begin, and leaves it unread. */
  public void sendWithoutReading(ApiMessage request, int version) throws Exception {
    send(request, version);
    Wait.until("the response begins", () -> socket.getInputStream().available() > 0);
  }

  public ApiMessage call(ApiMessage request, int version) throws IOException {
    RequestHeader header = send(request, version);
    var input = new DataInputStream(socket.getInputStream());
    ByteBuffer response = ByteBuffer.wrap(input.readNBytes(input.readInt()));
    return AbstractResponse.parseResponse(response, header).data();
  }

  /** The topic's id on this broker, or an unused id if there is no such topic. */
  public Uuid topicId(String name) throws IOException {
    var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    request.topics().add(new MetadataRequestTopic().setName(name));
    Uuid id = ((MetadataResponseData) call(request, 12)).topics().find(name).topicId();
    return id.equals(Uuid.ZERO_UUID) ? new Uuid(7, name.hashCode()) : id;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
