package oncelog.cluster;

import java.util.Random;
import oncelog.cluster.Faults.Fault;
import oncelog.support.Certificate.Format;
import oncelog.support.Env;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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

  @Test
  void transactionalLoadSurvivesFaults() throws Exception {
    Random random = new Random(Env.seed(1));
    Load load = new Load(cluster, random);
    Faults faults = new Faults(cluster, random, load::progress);
    faults.inject(Fault.KILL, cluster.broker(2));
    faults.inject(Fault.PAUSE, cluster.broker(1));
    faults.inject(Fault.SPLIT, cluster.broker(3));
    faults.inject(Fault.WIPE, cluster.broker(3));
    load.finish();
    cluster.settle();
    Audit.noHangingTransaction(cluster);
  }
}
