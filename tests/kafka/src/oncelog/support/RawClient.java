package oncelog.support;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.SocketFactory;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.scram.internals.ScramSaslClientProvider;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/** Sends requests exactly as given, without the checks and retries of Kafka's clients. */
public final class RawClient implements AutoCloseable {
  private final Socket socket;

  /** Connects and authenticates as the broker's own {@link Broker#clients()} do. */
  public RawClient(Broker broker) throws IOException {
    this(broker.port(), broker.clients().config());
  }

  /** Uses the TLS and SASL settings of a Java client. A refused login throws Kafka's exception. */
  public RawClient(int port, Map<String, Object> config) throws IOException {
    this(port, config, InetAddress.getLoopbackAddress());
  }

  /** Connects from {@code source}, a loopback address. */
  public RawClient(int port, Map<String, Object> config, InetAddress source) throws IOException {
    String protocol = (String) config.getOrDefault("security.protocol", "PLAINTEXT");
    SocketFactory factory = protocol.endsWith("SSL") ? tls(config) : SocketFactory.getDefault();
    socket = factory.createSocket("127.0.0.1", port, source, 0);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) Wait.LIMIT.toMillis());
    try {
      if (protocol.startsWith("SASL")) {
        authenticate(config);
      }
    } catch (IOException | RuntimeException failure) {
      socket.close();
      throw failure;
    }
  }

  /** Runs a SASL exchange, also on an authenticated connection. Returns the session's lifetime. */
  public long authenticate(Map<String, Object> config) throws IOException {
    String mechanism = (String) config.get("sasl.mechanism");
    var offer = (SaslHandshakeResponseData)
        call(new SaslHandshakeRequestData().setMechanism(mechanism), 1);
    Errors.forCode(offer.errorCode()).maybeThrow();
    SaslClient client = sasl(mechanism, config);
    var response = new SaslAuthenticateResponseData();
    byte[] token = client.evaluateChallenge(new byte[0]);
    while (token != null) {
      response = (SaslAuthenticateResponseData)
          call(new SaslAuthenticateRequestData().setAuthBytes(token), 2);
      if (response.errorCode() != 0) {
        throw Errors.forCode(response.errorCode()).exception(response.errorMessage());
      }
      token = client.isComplete() ? null : client.evaluateChallenge(response.authBytes());
    }
    return response.sessionLifetimeMs();
  }

  /** The negotiated cipher suite and the broker's certificates. */
  public SSLSession tlsSession() {
    return ((SSLSocket) socket).getSession();
  }

  private static SocketFactory tls(Map<String, Object> config) {
    try (var factory = new DefaultSslEngineFactory()) {
      factory.configure(new AdminClientConfig(config).values());
      return factory.sslContext().getSocketFactory();
    }
  }

  private static SaslClient sasl(String mechanism, Map<String, Object> config) throws IOException {
    Map<String, ?> options = JaasContext.loadClientContext(new AdminClientConfig(config).values())
        .configurationEntries().get(0).getOptions();
    ScramSaslClientProvider.initialize();
    return Sasl.createSaslClient(new String[] {mechanism}, null, "kafka", "127.0.0.1", Map.of(),
        callbacks -> {
          for (Callback callback : callbacks) {
            if (callback instanceof NameCallback name) {
              name.setName((String) options.get("username"));
            } else if (callback instanceof PasswordCallback password) {
              password.setPassword(((String) options.get("password")).toCharArray());
            }
          }
        });
  }

  private RequestHeader send(ApiMessage request, int version) throws IOException {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    var header = new RequestHeader(api, (short) version, "raw", 0);
    socket.getOutputStream().write(frame(header, request));
    return header;
  }

  /** A request as it is sent, with its length first. */
  static byte[] frame(RequestHeader header, ApiMessage request) {
    ByteBuffer body =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
    return ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array();
  }

  /** Waits for the first byte of the response, and leaves the rest unread. */
  public void sendWithoutReading(ApiMessage request, int version) throws Exception {
    send(request, version);
    skip(1);
  }

  /** Reads and discards the next bytes of a response. */
  public void skip(int bytes) throws IOException {
    if (socket.getInputStream().readNBytes(bytes).length < bytes) {
      throw new EOFException("the broker closed the connection");
    }
  }

  public ApiMessage call(ApiMessage request, int version) throws IOException {
    return receive(send(request, version));
  }

  /** Sends all requests before it reads the first response. */
  public List<ApiMessage> pipeline(List<? extends ApiMessage> requests, int version)
      throws IOException {
    List<RequestHeader> headers = new ArrayList<>();
    for (ApiMessage request : requests) {
      headers.add(send(request, version));
    }
    List<ApiMessage> responses = new ArrayList<>();
    for (RequestHeader header : headers) {
      responses.add(receive(header));
    }
    return responses;
  }

  private ApiMessage receive(RequestHeader header) throws IOException {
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
