package oncelog.support;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;

/** A certificate with its private key, in each form that brokers and clients read. */
public record Certificate(Path stem) {
  /** The values of {@code ssl.keystore.type} and {@code ssl.truststore.type}. */
  public enum Format { PEM, PKCS12 }

  /** The password of all PKCS12 files. */
  public static final String STORE_PASSWORD = "store-" + Login.SECRET;

  /** The certificate alone, as PEM. */
  public Path certificate() {
    return Path.of(stem + ".crt");
  }

  /** The private key alone, as unencrypted PEM. */
  public Path key() {
    return Path.of(stem + ".key");
  }

  /** The file with both key and certificate. */
  public Path keystore(Format format) {
    return Path.of(stem + (format == Format.PEM ? ".pem" : ".p12"));
  }

  /** The settings with which a broker or Java client presents this certificate. */
  public String[] settings(Format format) {
    return store("ssl.keystore", format, keystore(format));
  }

  public X509Certificate parse() throws IOException, CertificateException {
    try (InputStream stream = Files.newInputStream(certificate())) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(stream);
    }
  }

  static String[] store(String prefix, Format format, Path file) {
    String[] settings = {prefix + ".type=" + format, prefix + ".location=" + file};
    return format == Format.PEM
        ? settings : Settings.join(settings, prefix + ".password=" + STORE_PASSWORD);
  }
}
