package oncelog.cluster;

import oncelog.support.Certificate.Format;
import org.junit.jupiter.api.Tag;

/** The same cluster with PKCS12 stores and client certificates in place of SASL. */
@Tag("long")
class MutualTlsClusterTest extends SecuredClusterTest {
  @Override
  void configure() throws Exception {
    cluster.set(authority.trust(Format.PKCS12)).set("ssl.client.auth=required",
        "listener.security.protocol.map=CLIENTS:SSL,PEERS:SSL,CONTROLLER:SSL",
        "ssl.principal.mapping.rules=RULE:^CN=([^,]*).*$/$1/");
    for (Node node : cluster.nodes()) {
      node.set(authority.issue("/OU=" + node.id() + "/CN=broker").settings(Format.PKCS12));
    }
    cluster.connectWith("security.protocol=SSL").connectWith(authority.trust(Format.PEM))
        .connectWith(createUser("admin"));
  }

  @Override
  String[] createUser(String name) throws Exception {
    return authority.issue("/CN=" + name).settings(Format.PEM);
  }
}
