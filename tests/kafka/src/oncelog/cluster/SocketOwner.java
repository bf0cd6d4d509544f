package oncelog.cluster;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Finds the node that opened a loopback connection, since all nodes have the same address. */
final class SocketOwner {
  private SocketOwner() {}

  /** Returns null if none of the nodes has a socket with these ports. */
  static Node among(List<Node> nodes, int localPort, int remotePort) throws IOException {
    String link = "socket:[" + inode(localPort, remotePort) + "]";
    return nodes.stream().filter(node -> node.process() != null && holds(node, link))
        .findFirst().orElse(null);
  }

  private static String inode(int localPort, int remotePort) throws IOException {
    String local = ":%04X".formatted(localPort);
    String remote = ":%04X".formatted(remotePort);
    for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
      for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
        String[] columns = line.contains(local) ? line.strip().split(" +") : null;
        if (columns != null && columns[1].endsWith(local) && columns[2].endsWith(remote)) {
          return columns[9];
        }
      }
    }
    return "none";
  }

  private static boolean holds(Node node, String link) {
    Path directory = Path.of("/proc/" + node.process().pid(), "fd");
    try (var descriptors = Files.newDirectoryStream(directory)) {
      for (Path descriptor : descriptors) {
        if (leadsTo(descriptor, link)) {
          return true;
        }
      }
      return false;
    } catch (IOException | DirectoryIteratorException exited) {
      return false;
    }
  }

  private static boolean leadsTo(Path descriptor, String link) {
    try {
      return Files.readSymbolicLink(descriptor).toString().equals(link);
    } catch (IOException closed) {
      return false;
    }
  }
}
