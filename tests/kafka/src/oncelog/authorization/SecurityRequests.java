package oncelog.authorization;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.security.authorizer.AclEntry;

/** Random requests about ACLs, SCRAM users and quotas. */
final class SecurityRequests implements Requests {
  private final Dice dice;

  SecurityRequests(Dice dice) {
    this.dice = dice;
  }

  @Override
  public Map<ApiKeys, Maker> makers() {
    return Map.of(
        ApiKeys.CREATE_ACLS, version -> new CreateAclsRequestData()
            .setCreations(dice.some(() -> dice.oneIn(3) ? oddBinding() : binding())),
        ApiKeys.DESCRIBE_ACLS, version -> describeAcls(),
        ApiKeys.DELETE_ACLS,
        version -> new DeleteAclsRequestData().setFilters(dice.some(() -> filter(4))),
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, version -> describeUsers(),
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, version -> alterUsers(),
        ApiKeys.DESCRIBE_CLIENT_QUOTAS, version -> new DescribeClientQuotasRequestData(),
        ApiKeys.ALTER_CLIENT_QUOTAS, version -> alterQuotas());
  }

  /**
   * From a few ACLs, where most resources have none, to many that overlap. A generous set also
   * allows whatever they do not deny, so that requests that need several permissions succeed.
   */
  CreateAclsRequestData aclSet(boolean isGenerous) {
    var request = new CreateAclsRequestData();
    Stream.generate(this::binding).limit(dice.any(6, 25, 50, 50, 90))
        .forEach(request.creations()::add);
    if (isGenerous) {
      for (var type : List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.CLUSTER,
          ResourceType.TRANSACTIONAL_ID)) {
        request.creations().add(new AclCreation().setResourceType(type.code())
            .setResourceName(type == ResourceType.CLUSTER ? Resource.CLUSTER_NAME : "*")
            .setPrincipal("User:*").setHost("*").setOperation(AclOperation.ALL.code())
            .setPermissionType(AclPermissionType.ALLOW.code()));
      }
    }
    return request;
  }

  private AclCreation binding() {
    ResourceType type = dice.oneIn(15)
        ? dice.any(ResourceType.DELEGATION_TOKEN, ResourceType.USER)
        : dice.any(ResourceType.TOPIC, ResourceType.TOPIC, ResourceType.GROUP,
            ResourceType.TRANSACTIONAL_ID, ResourceType.CLUSTER);
    boolean isPrefixed = dice.oneIn(type == ResourceType.CLUSTER ? 8 : 3);
    String name = isPrefixed ? dice.namePrefix() : dice.any("*", dice.name(), dice.name());
    return new AclCreation().setResourceType(type.code())
        .setResourceName(type == ResourceType.CLUSTER ? Resource.CLUSTER_NAME : name)
        .setResourcePatternType((isPrefixed ? PatternType.PREFIXED : PatternType.LITERAL).code())
        .setPrincipal(dice.oneIn(8)
            ? dice.any("User:admin", "User:Alice", "User:ali", "User:a*", "Group:alice", "Group:*")
            : dice.any("User:alice", "User:bob", "User:*"))
        .setHost(dice.oneIn(3) ? host() : "*")
        .setOperation(operation(type).code())
        .setPermissionType(
            (dice.oneIn(6) ? AclPermissionType.DENY : AclPermissionType.ALLOW).code());
  }

  private String host() {
    return dice.oneIn(3) ? dice.any("127.0.0.0/8", "127.0.0.0/31", "127.0.0.2/32", "::/0")
        : dice.anyOf(Node.HOSTS);
  }

  private AclOperation operation(ResourceType type) {
    if (dice.oneIn(6)) {
      return AclOperation.fromCode(
          (byte) dice.between(AclOperation.ALL.code(), AclOperation.TWO_PHASE_COMMIT.code()));
    }
    return dice.oneIn(8) ? AclOperation.ALL
        : dice.anyOf(AclEntry.supportedOperations(type).stream().sorted().toList());
  }

  /** A binding with one unusual field. Most of them are invalid. */
  private AclCreation oddBinding() {
    AclCreation acl = binding();
    return switch (dice.between(0, 8)) {
      case 0 -> acl.setResourceType(dice.any(Byte.MAX_VALUE, ResourceType.ANY.code()));
      case 1 -> acl.setResourcePatternType((byte) dice.between(0, 2));
      case 2 -> acl.setOperation((byte) dice.any(0, 1, 99).intValue());
      case 3 -> acl.setPermissionType((byte) dice.between(0, 1));
      case 4 -> acl.setResourceName("");
      case 5 -> acl.setResourceType(ResourceType.CLUSTER.code())
          .setResourceName(dice.any("*", "kafka-", "other"));
      case 6 -> acl.setPrincipal(dice.any("", "alice", "*", "User:", ":alice", "User:a:b"));
      default -> acl.setHost(dice.any("", "localhost", "127.0.0.*", "::1", "127.0.0.3/31",
          "127.0.0.1/33", "127.0.0.1/", "::1/129", "::ffff:127.0.0.0/104", "/8"));
    };
  }

  /** Each field matches anything with a probability of one in {@code width}. */
  private DeleteAclsFilter filter(int width) {
    AclCreation acl = dice.oneIn(10) ? oddBinding() : binding();
    byte any = ResourceType.ANY.code();
    return new DeleteAclsFilter()
        .setResourceTypeFilter(dice.oneIn(width) ? any : acl.resourceType())
        .setResourceNameFilter(dice.oneIn(width) ? null : acl.resourceName())
        .setPatternTypeFilter(dice.any(any, PatternType.MATCH.code(), acl.resourcePatternType()))
        .setPrincipalFilter(dice.oneIn(width) ? null : acl.principal())
        .setHostFilter(dice.oneIn(2) ? null : acl.host())
        .setOperation(dice.oneIn(4) ? acl.operation() : any)
        .setPermissionType(dice.oneIn(2) ? any : acl.permissionType());
  }

  private ApiMessage describeAcls() {
    DeleteAclsFilter filter = filter(2);
    return new DescribeAclsRequestData().setResourceTypeFilter(filter.resourceTypeFilter())
        .setResourceNameFilter(filter.resourceNameFilter())
        .setPatternTypeFilter(filter.patternTypeFilter())
        .setPrincipalFilter(filter.principalFilter()).setHostFilter(filter.hostFilter())
        .setOperation(filter.operation()).setPermissionType(filter.permissionType());
  }

  private String user() {
    return dice.oneIn(12) ? "" : dice.name();
  }

  private byte mechanism() {
    return (byte) (dice.oneIn(10) ? dice.any(0, 3) : dice.between(1, 2));
  }

  /** The list is never null: Kafka 4.4 does not respond when it refuses such a request. */
  private ApiMessage describeUsers() {
    var request = new DescribeUserScramCredentialsRequestData();
    while (!dice.oneIn(3)) {
      request.users().add(new UserName().setName(user()));
    }
    return request;
  }

  private ApiMessage alterUsers() {
    var request = new AlterUserScramCredentialsRequestData();
    do {
      byte mechanism = mechanism();
      if (dice.oneIn(3)) {
        request.deletions().add(
            new ScramCredentialDeletion().setName(user()).setMechanism(mechanism));
      } else {
        request.upsertions().add(new ScramCredentialUpsertion().setName(user())
            .setMechanism(mechanism).setSalt(Utils.utf8("salt"))
            .setSaltedPassword(new byte[mechanism == 1 ? 32 : 64])
            .setIterations(dice.oneIn(5) ? dice.any(-1, 0, 4095, 16_385) : dice.any(4096, 16_384)));
      }
    } while (dice.oneIn(2));
    return request;
  }

  private ApiMessage alterQuotas() {
    var entry = new AlterClientQuotasRequestData.EntryData();
    entry.entity().add(new AlterClientQuotasRequestData.EntityData()
        .setEntityType("user").setEntityName(dice.name()));
    entry.ops().add(new OpData().setKey("producer_byte_rate").setValue(1e6));
    return new AlterClientQuotasRequestData().setValidateOnly(true).setEntries(List.of(entry));
  }
}
