package oncelog.support;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import oncelog.support.Certificate.Format;
import org.apache.kafka.common.errors.SaslAuthenticationException;

/**
 * A single node with an authorizer and a listener of each secure protocol. Kafka and oncelog read
 * the same settings file. {@link #clients()} are those of the super user {@link Login#ADMIN}.
 */
public final class SecuredNode implements Broker {
  /** Whether Kafka replaces oncelog in the security tests, to check their expectations. */
  public static final boolean CONTROL = Env.number("ONCELOG_CONTROL", 0) == 1;
  /** The users of the mechanism PLAIN. */
  public static final List<String> USERS = List.of("admin", "alice", "bob", "carol");

  /** The names of the listeners. */
  public enum Listener {
    /** SASL_SSL with PLAIN and both SCRAM mechanisms. Its port is {@link SecuredNode#port()}. */
    EXTERNAL,
    /** SSL with client certificates. The user is the common name, in lower case. */
    MUTUAL,
    /** SASL_PLAINTEXT with PLAIN. */
    INTERNAL
  }

  private final Sandbox box;
  private final boolean isKafka;
  private final Kafka kafka;
  private final Authority authority;
  private final Certificate certificate;
  private final Format format;
  private final Map<Listener, Integer> ports = new EnumMap<>(Listener.class);
  private final int statusPort;
  private Child process;

  /** oncelog, unless this is a {@link #CONTROL} run. */
  public SecuredNode(Sandbox box, Format format) throws Exception {
    this(box, format, CONTROL);
  }

  public SecuredNode(Sandbox box, Format format, boolean isKafka) throws Exception {
    this.box = box;
    this.format = format;
    this.isKafka = isKafka;
    statusPort = box.port();
    kafka = new Kafka(box, box.path("secured-" + statusPort));
    authority = new Authority(box, "test authority");
    certificate = authority.issue("/CN=broker");
    StringBuilder listeners = new StringBuilder("listeners=");
    for (Listener listener : Listener.values()) {
      ports.put(listener, listener == Listener.EXTERNAL ? kafka.port() : box.port());
      listeners.append(listener).append("://127.0.0.1:").append(port(listener)).append(',');
    }
    set(listeners + "CONTROLLER://" + kafka.setting("controller.quorum.voters").substring(2),
        "listener.security.protocol.map="
            + "EXTERNAL:SASL_SSL,MUTUAL:SSL,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
        "inter.broker.listener.name=INTERNAL", "sasl.mechanism.inter.broker.protocol=PLAIN",
        "sasl.mechanism.controller.protocol=PLAIN", "sasl.enabled.mechanisms=PLAIN",
        "listener.name.external.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
        "listener.name.mutual.ssl.client.auth=required",
        "ssl.principal.mapping.rules=RULE:^CN=([^,]*).*$/$1/L,DEFAULT",
        Acls.AUTHORIZER, "super.users=User:admin");
    for (String listener : List.of("EXTERNAL", "INTERNAL", "CONTROLLER")) {
      set(Login.ADMIN.listenerSetting(listener, USERS));
    }
    for (String mechanism : List.of(Login.SCRAM_256, Login.SCRAM_512)) {
      set(new Login(mechanism, "admin").listenerSetting("EXTERNAL", List.of()));
    }
    set(certificate.settings(format)).set(authority.trust(format));
    clients().use(settings(Login.ADMIN));
  }

  /** Changes settings for the next start. */
  public SecuredNode set(String... settings) {
    kafka.set(settings);
    return this;
  }

  /** Formats Kafka's directory with options of kafka-storage.sh. Has no effect on oncelog. */
  public SecuredNode formatKafka(String... options) throws Exception {
    if (isKafka) {
      kafka.format(options);
    }
    return this;
  }

  @Override
  public SecuredNode start() throws Exception {
    if (isKafka) {
      process = kafka.start().process();
    } else {
      process = box.spawn(Env.program(), "serve", "--config", kafka.writeProperties(),
          "--status-port", statusPort);
      process.awaitOutput("event=serving");
    }
    return this;
  }

  @Override
  public void stop() throws Exception {
    Outcome outcome = process.stop();
    if (!isKafka) {
      outcome.ok();
    }
  }

  /** Creates a SCRAM user, and waits until it can log in. */
  public Login create(Login login) throws Exception {
    clients().admin().alterUserScramCredentials(List.of(login.upsertion())).all().get();
    Wait.until("the user " + login.user(), () -> accepts(login));
    return login;
  }

  /** Whether a new connection to the EXTERNAL listener can log in. */
  public boolean accepts(Login login) throws Exception {
    try {
      new RawClient(port(), clients().config(login.settings())).close();
      return true;
    } catch (SaslAuthenticationException refused) {
      return false;
    }
  }

  /** Clients of the EXTERNAL listener. */
  public Clients clients(Login login) throws Exception {
    return box.own(new Clients(address(), settings(login)));
  }

  /** Clients of the MUTUAL listener. */
  public Clients clients(Certificate client) throws Exception {
    return box.own(new Clients("127.0.0.1:" + port(Listener.MUTUAL), "security.protocol=SSL")
        .use(authority.trust(format)).use(client.settings(format)));
  }

  /** A connection to the INTERNAL listener, authenticated as one of {@link #USERS}. */
  public RawClient connect(String user) throws IOException {
    return connect(user, InetAddress.getLoopbackAddress());
  }

  /** The same from {@code source}, a loopback address. */
  public RawClient connect(String user, InetAddress source) throws IOException {
    Map<String, Object> config = clients().config(new Login(Login.PLAIN, user).settings());
    config.put("security.protocol", "SASL_PLAINTEXT");
    return box.own(new RawClient(port(Listener.INTERNAL), config, source));
  }

  public Authority authority() {
    return authority;
  }

  /** The certificate whose key store the node reads. */
  public Certificate certificate() {
    return certificate;
  }

  public int port(Listener listener) {
    return ports.get(listener);
  }

  /** The port of oncelog's status page and metrics. */
  public int statusPort() {
    return statusPort;
  }

  @Override
  public int port() {
    return kafka.port();
  }

  @Override
  public Child process() {
    return process;
  }

  @Override
  public Path directory() {
    return kafka.directory();
  }

  @Override
  public Clients clients() {
    return kafka.clients();
  }

  private String[] settings(Login login) throws Exception {
    return Settings.join(
        Settings.join(login.settings(), "security.protocol=SASL_SSL"), authority.trust(format));
  }
}
