package oncelog.support;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Creates ACLs. */
public final class Acls {
  public static final String AUTHORIZER =
      "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";

  private Acls() {}

  /** Allows a user operations from any host. A name that ends in "-" is a prefix. */
  public static List<AclBinding> allow(String user, ResourceType type, String name,
      AclOperation... operations) {
    var resource = new ResourcePattern(
        type, name, name.endsWith("-") ? PatternType.PREFIXED : PatternType.LITERAL);
    return Stream.of(operations).map(operation -> new AclBinding(resource,
        new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW))).toList();
  }

  /** The least that lets a user write and read a topic in transactions with a group's offsets. */
  public static List<AclBinding> forTransactions(String user, String name) {
    return Stream.of(allow(user, ResourceType.TOPIC, name, AclOperation.WRITE, AclOperation.READ),
        allow(user, ResourceType.GROUP, name, AclOperation.READ),
        allow(user, ResourceType.TRANSACTIONAL_ID, name, AclOperation.WRITE))
        .flatMap(List::stream).toList();
  }

  /** Creates the ACLs, and waits until a broker lists them. */
  public static void create(Clients admin, Collection<AclBinding> acls) throws Exception {
    admin.admin().createAcls(acls).all().get();
    Wait.until("the ACLs",
        () -> admin.admin().describeAcls(AclBindingFilter.ANY).values().get().containsAll(acls));
  }
}
