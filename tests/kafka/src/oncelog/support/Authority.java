package oncelog.support;

import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Date;
import java.util.List;
import oncelog.support.Certificate.Format;

/** A certificate authority in a sandbox. The openssl program generates the keys and signs. */
public final class Authority {
  private static final List<String> NEW_KEY =
      List.of("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc");
  private static final int VALID_DAYS = 30;

  private final Sandbox box;
  private final Path directory;
  private final Certificate root;
  private int serial;

  public Authority(Sandbox box, String name) throws Exception {
    this.box = box;
    directory = Files.createTempDirectory(box.path(""), "ca-");
    root = new Certificate(directory.resolve("root"));
    box.run("openssl", "req", "-x509", NEW_KEY, "-subj", "/CN=" + name, "-days", VALID_DAYS,
        "-addext", "keyUsage=keyCertSign", "-keyout", root.key(), "-out", root.certificate()).ok();
  }

  /** The authority's certificate, as PEM. */
  public Path certificate() {
    return root.certificate();
  }

  /** The settings with which a broker or Java client trusts this authority. */
  public synchronized String[] trust(Format format) throws Exception {
    Path file = format == Format.PEM ? root.certificate() : root.keystore(format);
    if (!Files.exists(file)) {
      // Java ignores the certificates in a trust store that openssl has written.
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      store.setCertificateEntry("root", root.parse());
      try (OutputStream stream = Files.newOutputStream(file)) {
        store.store(stream, Certificate.STORE_PASSWORD.toCharArray());
      }
    }
    return Certificate.store("ssl.truststore", format, file);
  }

  /** A certificate for clients and servers on loopback. The subject is like "/O=shop/CN=alice". */
  public Certificate issue(String subject) throws Exception {
    return issue(subject, "IP:127.0.0.1", VALID_DAYS);
  }

  public Certificate issueForHost(String subject, String host) throws Exception {
    return issue(subject, "DNS:" + host, VALID_DAYS);
  }

  public Certificate issueExpired(String subject) throws Exception {
    Certificate issued = issue(subject, "IP:127.0.0.1", 0);
    Date end = issued.parse().getNotAfter();
    Wait.until("the expiry", () -> System.currentTimeMillis() > end.getTime() + 1000);
    return issued;
  }

  private synchronized Certificate issue(String subject, String altName, int days)
      throws Exception {
    Certificate issued = new Certificate(directory.resolve("issued-" + ++serial));
    Path request = directory.resolve("request.csr");
    box.run("openssl", "req", NEW_KEY, "-subj", subject, "-addext", "subjectAltName=" + altName,
        "-keyout", issued.key(), "-out", request).ok();
    box.run("openssl", "x509", "-req", "-in", request, "-copy_extensions", "copy", "-days", days,
        "-CA", root.certificate(), "-CAkey", root.key(), "-set_serial", serial,
        "-out", issued.certificate()).ok();
    Files.writeString(issued.keystore(Format.PEM),
        Files.readString(issued.key()) + Files.readString(issued.certificate()));
    box.run("openssl", "pkcs12", "-export", "-in", issued.keystore(Format.PEM),
        "-passout", "pass:" + Certificate.STORE_PASSWORD,
        "-out", issued.keystore(Format.PKCS12)).ok();
    return issued;
  }
}
