package oncelog.support;

import java.util.List;
import java.util.Locale;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;

/** A SASL mechanism, user and password. */
public record Login(String mechanism, String user, String password) {
  public static final String PLAIN = "PLAIN";
  public static final String SCRAM_256 = "SCRAM-SHA-256";
  public static final String SCRAM_512 = "SCRAM-SHA-512";
  /** Part of every password, so that one search finds any that a broker reveals. */
  public static final String SECRET = "0pen5esame";
  public static final Login ADMIN = new Login(PLAIN, "admin");

  /** A user with the password that test brokers expect. */
  public Login(String mechanism, String user) {
    this(mechanism, user, user + "-" + SECRET);
  }

  public Login withWrongPassword() {
    return new Login(mechanism, user, "wrong-" + password);
  }

  /** The settings of a Java client, apart from {@code security.protocol}. */
  public String[] settings() {
    return new String[] {"sasl.mechanism=" + mechanism, "sasl.jaas.config=" + jaas("")};
  }

  /** The setting of a listener with which a broker logs in, and accepts further PLAIN users. */
  public String listenerSetting(String listener, List<String> plainUsers) {
    StringBuilder options = new StringBuilder();
    for (String name : plainUsers) {
      options.append(" user_%s=\"%s\"".formatted(name, new Login(PLAIN, name).password()));
    }
    return "listener.name.%s.%s.sasl.jaas.config=".formatted(listener, mechanism)
        .toLowerCase(Locale.ROOT) + jaas(options.toString());
  }

  /** The change that creates this SCRAM user. */
  public UserScramCredentialUpsertion upsertion() {
    return new UserScramCredentialUpsertion(
        user, new ScramCredentialInfo(ScramMechanism.fromMechanismName(mechanism), 4096), password);
  }

  private String jaas(String options) {
    return "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\"%s;"
        .formatted(mechanism.equals(PLAIN) ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
            user, password, options);
  }
}
