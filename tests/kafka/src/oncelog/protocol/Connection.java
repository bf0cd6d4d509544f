package oncelog.protocol;

import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import oncelog.support.Env;
import oncelog.support.Wait;
import org.apache.kafka.common.message.ApiMessageType;

/** Sends requests of any version. Those that Kafka 4 removed are encoded by kafka-clients 3.9. */
final class Connection implements AutoCloseable {
  private final Socket socket;
  private final URLClassLoader legacy;

  Connection(int port) throws IOException {
    socket = new Socket("127.0.0.1", port);
    socket.setSoTimeout((int) Wait.LIMIT.toMillis());
    List<URL> path = new ArrayList<>();
    path.add(Env.cache().resolve("legacy/kafka-clients.jar").toRealPath().toUri().toURL());
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    legacy = new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  static boolean isLegacy(String api, short version) {
    return version < ApiMessageType.valueOf(api).lowestSupportedVersion();
  }

  byte[] encode(String api, short version, Object fields) throws Exception {
    return (byte[]) codec(api, version).getMethod("encode", String.class, short.class, Map.class)
        .invoke(null, api, version, fields);
  }

  Map<?, ?> call(String api, short version, Object fields) throws Exception {
    socket.getOutputStream().write(encode(api, version, fields));
    var input = new DataInputStream(socket.getInputStream());
    byte[] frame = input.readNBytes(input.readInt());
    return (Map<?, ?>) codec(api, version)
        .getMethod("decode", String.class, short.class, byte[].class)
        .invoke(null, api, version, frame);
  }

  @Override
  public void close() throws IOException {
    socket.close();
    legacy.close();
  }

  private Class<?> codec(String api, short version) throws ClassNotFoundException {
    return isLegacy(api, version) ? legacy.loadClass(Codec.class.getName()) : Codec.class;
  }
}
