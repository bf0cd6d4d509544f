package oncelog.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import oncelog.support.Sandbox;

/**
 * Loopback proxies that carry all traffic between the nodes of a cluster, and can hold it back.
 *
 * <p>Clients do not use them, so a broker that is cut off from the cluster still receives requests.
 */
final class Network implements AutoCloseable {
  /** One direction of the connections that {@code caller} opens to {@code callee}. */
  private record Flow(Node caller, Node callee, boolean isResponse) {}

  private final Sandbox box;
  private final List<Node> nodes = new CopyOnWriteArrayList<>();
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
  private final Set<Flow> held = ConcurrentHashMap.newKeySet();

  Network(Sandbox box) {
    this.box = box;
  }

  /** Returns the port of a new proxy for a listener of the node. */
  int expose(Node node, int port) throws IOException {
    var listener = box.own(new ServerSocket(box.port(), 50, InetAddress.getLoopbackAddress()));
    nodes.add(node);
    inBackground(() -> accept(listener, node, port));
    return listener.getLocalPort();
  }

  /** Holds all data between the node and the others, whichever side has connected. */
  void split(Node node, Collection<Node> others) {
    holdRequests(node, others);
    holdResponses(node, others);
    for (Node other : others) {
      holdRequests(other, List.of(node));
      holdResponses(other, List.of(node));
    }
  }

  void holdRequests(Node caller, Collection<Node> callees) {
    hold(caller, callees, false);
  }

  /** The callees handle the caller's requests, but their responses do not arrive. */
  void holdResponses(Node caller, Collection<Node> callees) {
    hold(caller, callees, true);
  }

  /** Ends all faults, and delivers the held data late. */
  synchronized void heal() {
    held.clear();
    notifyAll();
  }

  /** Ends all faults, and closes the connections with held data, which is lost. */
  synchronized void healAndDrop() {
    connections.stream().filter(connection -> connection.isHolding).forEach(Connection::close);
    heal();
  }

  @Override
  public void close() {
    connections.forEach(Connection::close);
    heal();
  }

  private void hold(Node caller, Collection<Node> callees, boolean isResponse) {
    callees.stream().filter(callee -> callee != caller)
        .forEach(callee -> held.add(new Flow(caller, callee, isResponse)));
  }

  private static void inBackground(Runnable task) {
    Thread.ofPlatform().name("proxy").daemon().start(task);
  }

  private void accept(ServerSocket listener, Node callee, int port) {
    try {
      while (true) {
        Connection connection = new Connection(listener.accept(), callee);
        inBackground(() -> connection.open(port));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private final class Connection {
    private final Socket inbound;
    private final Socket outbound = new Socket();
    private final Node callee;
    private Node caller;
    private boolean isCallerKnown;
    private volatile boolean isHolding;

    Connection(Socket inbound, Node callee) {
      this.inbound = inbound;
      this.callee = callee;
      connections.add(this);
    }

    void open(int port) {
      try {
        outbound.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        inbound.setTcpNoDelay(true);
        outbound.setTcpNoDelay(true);
      } catch (IOException nodeIsDown) {
        close();
        return;
      }
      inBackground(() -> copy(outbound, inbound, true));
      copy(inbound, outbound, false);
    }

    void close() {
      connections.remove(this);
      for (Socket socket : List.of(inbound, outbound)) {
        try {
          socket.close();
        } catch (IOException alreadyBroken) {
          // The descriptor is released anyway.
        }
      }
    }

    private void copy(Socket from, Socket to, boolean isResponse) {
      byte[] buffer = new byte[32 << 10];
      try {
        for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
          awaitPassage(isResponse);
          to.getOutputStream().write(buffer, 0, count);
        }
      } catch (IOException | InterruptedException closed) {
        // Either side has closed its connection.
      }
      close();
    }

    private void awaitPassage(boolean isResponse) throws IOException, InterruptedException {
      if (held.stream().noneMatch(flow -> flow.callee == callee)) {
        return; // avoids the search for the caller, which takes milliseconds
      }
      Flow own = new Flow(caller(), callee, isResponse);
      synchronized (Network.this) {
        while (held.contains(own)) {
          isHolding = true;
          Network.this.wait();
          isHolding = false;
        }
      }
    }

    /** The node that has connected, or null if it has closed the connection since. */
    private synchronized Node caller() throws IOException {
      if (!isCallerKnown) {
        caller = SocketOwner.among(nodes, inbound.getPort(), inbound.getLocalPort());
        isCallerKnown = true;
      }
      return caller;
    }
  }
}
