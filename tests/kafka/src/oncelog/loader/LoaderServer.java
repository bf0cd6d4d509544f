package oncelog.loader;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.kafka.common.utils.Utils;

/**
 * Offers {@link Loader} to C++ programs (tools/torture/kafka/loader.h) on a Unix socket.
 *
 * <p>A connection carries one {@link Image} and its response. Numbers are 64-bit and big-endian.
 * Strings and lists start with their length. The response is Kafka's exception as a string; if that
 * is empty, the fields of {@link Loader.Loaded} from {@code logStart} on follow.
 */
final class LoaderServer implements AutoCloseable {
  private final Loader loader = new Loader();
  private final ServerSocketChannel listener;
  private final BiConsumer<Image, Loader.Loaded> observer;

  LoaderServer(Path socket, BiConsumer<Image, Loader.Loaded> observer) throws IOException {
    this.observer = observer;
    listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    listener.bind(UnixDomainSocketAddress.of(socket));
    new Thread(this::serve, "loader").start();
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }

  private void serve() {
    try (listener) {
      while (listener.isOpen()) {
        serveNext();
      }
    } catch (IOException notClosed) {
      notClosed.printStackTrace();
    }
  }

  private void serveNext() {
    try (SocketChannel peer = listener.accept()) {
      var in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(peer)));
      var out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(peer)));
      respond(new Image(in.readLong(), in.readLong(), in.readLong(), in.readLong(),
          new String(readBytes(in), UTF_8), readFiles(in), readFiles(in)), out);
      out.flush();
    } catch (IOException disconnected) {
      // `torture kill` kills its own clients. Any other client reports the missing response.
    }
  }

  private void respond(Image image, DataOutputStream out) throws IOException {
    // In memory, because Kafka syncs several files per load.
    Path root = Files.createTempDirectory(Path.of("/dev/shm"), "oncelog-loader-");
    Loader.Loaded loaded;
    try {
      loaded = loader.load(image, root);
    } catch (IOException | RuntimeException refusal) {
      writeBytes(out, refusal.toString().getBytes(UTF_8));
      return;
    } finally {
      Utils.delete(root.toFile());
    }
    observer.accept(image, loaded);
    writeBytes(out, new byte[0]);
    out.writeLong(loaded.logStart());
    out.writeLong(loaded.logEnd());
    out.writeLong(loaded.batches().size());
    for (Loader.Batch batch : loaded.batches()) {
      out.writeLong(batch.baseOffset());
      out.writeLong(batch.lastOffset());
      writeBytes(out, batch.bytes());
    }
    out.writeLong(loaded.committed().size());
    for (long offset : loaded.committed()) {
      out.writeLong(offset);
    }
    out.writeLong(loaded.files().size());
    for (Map.Entry<String, byte[]> file : loaded.files().entrySet()) {
      writeBytes(out, file.getKey().getBytes(UTF_8));
      writeBytes(out, file.getValue());
    }
  }

  private static Map<String, byte[]> readFiles(DataInputStream in) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    for (long left = in.readLong(); left > 0; left--) {
      files.put(new String(readBytes(in), UTF_8), readBytes(in));
    }
    return files;
  }

  private static byte[] readBytes(DataInputStream in) throws IOException {
    byte[] bytes = new byte[Math.toIntExact(in.readLong())];
    in.readFully(bytes);
    return bytes;
  }

  private static void writeBytes(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeLong(bytes.length);
    out.write(bytes);
  }
}
