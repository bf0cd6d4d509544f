package oncelog.authorization;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import oncelog.support.Env;
import oncelog.support.Sandbox;
import oncelog.support.Settings;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives Kafka and oncelog the same seeded ACLs and requests, and compares the responses. */
class AuthorizationComparisonTest {
  private static final int REQUESTS_PER_SEED = 200;
  private static final int REPORTS_PER_API = 3;
  private static final Set<ApiKeys> WITHOUT_RULE =
      Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);
  /** These return less to an unauthorized user, but no error. */
  private static final Set<ApiKeys> FILTERED =
      Set.of(ApiKeys.LIST_GROUPS, ApiKeys.LIST_TRANSACTIONS, ApiKeys.DESCRIBE_CLUSTER);

  @RegisterExtension final Sandbox box = new Sandbox();

  private final Map<ApiKeys, List<String>> differences = new EnumMap<>(ApiKeys.class);
  private final Set<ApiKeys> allowed = EnumSet.noneOf(ApiKeys.class);
  private final Set<ApiKeys> refused = EnumSet.noneOf(ApiKeys.class);
  private Node kafka;
  private Node oncelog;
  private List<ApiVersion> apis;
  private int compared;

  @Test
  void seededAclsGiveTheSameDecisions() throws Exception {
    start();
    runSeeds(Env.seed(1), Env.number("ONCELOG_SEEDS", 10));
    assertEveryApiWasAllowedAndRefused();
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void manySeededAclsGiveTheSameDecisions(boolean allowsWithoutAcls) throws Exception {
    start("allow.everyone.if.no.acl.found=" + allowsWithoutAcls);
    runSeeds(Env.seed(1) + (allowsWithoutAcls ? 2000 : 1000), Env.number("ONCELOG_SEEDS", 40));
    assertEveryApiWasAllowedAndRefused();
  }

  @Test
  @Tag("long")
  void brokersWithoutAnAuthorizerGiveTheSameResponses() throws Exception {
    start(Node.NO_AUTHORIZER);
    runSeeds(Env.seed(1) + 3000, Env.number("ONCELOG_SEEDS", 10));
    // Both refuse to let a client add an internal topic to a transaction.
    assertEquals(Set.of(ApiKeys.ADD_PARTITIONS_TO_TXN), refused);
    assertEquals(servedApis(), allowed);
  }

  private void start(String... settings) throws Exception {
    oncelog = new Node(box, false, settings);
    kafka = new Node(box, true, Settings.join(settings, "group.consumer.assignment.interval.ms=0",
        "group.consumer.assignor.offload.enable=false"));
    var request = new ApiVersionsRequestData();
    var served = (ApiVersionsResponseData) oncelog.call(Node.Caller.ADMIN, request, 0);
    apis = new ArrayList<>();
    for (ApiVersion range : served.apiKeys()) {
      ApiKeys api = ApiKeys.forId(range.apiKey());
      if (!WITHOUT_RULE.contains(api)) {
        short oldest = (short) Math.max(range.minVersion(), api.oldestVersion());
        apis.add(range.duplicate().setMinVersion(oldest));
      }
    }
  }

  private void runSeeds(long first, long count) throws Exception {
    for (long seed = first; seed < first + count; seed++) {
      var forKafka = new Script(seed, kafka);
      var forOncelog = new Script(seed, oncelog);
      var run = new Run(seed, forKafka, forOncelog);
      run.compareAll(forKafka.opening(), forOncelog.opening());
      for (int i = 0; i < REQUESTS_PER_SEED; i++) {
        run.compare(forKafka.next(apis), forOncelog.next(apis));
      }
      run.compareAll(forKafka.closing(), forOncelog.closing());
    }
    System.out.println("compared " + compared + " responses of " + count + " seeds");
    assertTrue(differences.isEmpty(), () -> differences.entrySet().stream()
        .map(api -> "\n" + api.getValue().size() + " responses to " + api.getKey() + " differ"
            + api.getValue().stream().limit(REPORTS_PER_API).collect(Collectors.joining()))
        .collect(Collectors.joining()));
  }

  private Set<ApiKeys> servedApis() {
    return apis.stream().map(range -> ApiKeys.forId(range.apiKey()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private void assertEveryApiWasAllowedAndRefused() {
    assertEquals(servedApis(), allowed, "allowed at least once");
    assertEquals(servedApis(), refused, "refused at least once");
  }

  /** Whether oncelog lacks the feature behind the rule, as docs/reference/broker.md says. */
  private static boolean isUnsupported(ApiMessage request) {
    List<Byte> types = new ArrayList<>();
    if (request instanceof DescribeConfigsRequestData describe) {
      describe.resources().forEach(resource -> types.add(resource.resourceType()));
    } else if (request instanceof AlterConfigsRequestData alter) {
      alter.resources().forEach(resource -> types.add(resource.resourceType()));
    } else if (request instanceof IncrementalAlterConfigsRequestData alter) {
      alter.resources().forEach(resource -> types.add(resource.resourceType()));
    }
    return request instanceof AlterClientQuotasRequestData
        || types.stream().anyMatch(type -> type != ConfigResource.Type.TOPIC.id());
  }

  /** One seed on both brokers. */
  private final class Run {
    private final long seed;
    private final Script forKafka;
    private final Script forOncelog;
    private int steps;

    Run(long seed, Script forKafka, Script forOncelog) {
      this.seed = seed;
      this.forKafka = forKafka;
      this.forOncelog = forOncelog;
    }

    void compareAll(List<Script.Step> ofKafka, List<Script.Step> ofOncelog) throws Exception {
      for (int i = 0; i < ofKafka.size(); i++) {
        compare(ofKafka.get(i), ofOncelog.get(i));
      }
    }

    void compare(Script.Step step, Script.Step ofOncelog) throws Exception {
      Outline expected = forKafka.run(step);
      Outline actual = forOncelog.run(ofOncelog);
      compared++;
      steps++;
      boolean onlyDecision = isUnsupported(step.request()) && expected.refusals().isEmpty();
      if (onlyDecision ? !actual.refusals().isEmpty() : !expected.equals(actual)) {
        differences.computeIfAbsent(step.api(), api -> new ArrayList<>()).add(
            "%n  seed %d, step %d: %s%n    Kafka:   %s%n    oncelog: %s"
                .formatted(seed, steps, step, expected.excerpt(actual), actual.excerpt(expected)));
      }
      if (!step.caller().user().equals(Node.Caller.ADMIN.user())) {
        count(step, expected);
      }
    }

    private void count(Script.Step step, Outline response) throws Exception {
      boolean isFiltered = FILTERED.contains(step.api()) && !response.equals(
          Outline.of(kafka.call(Node.Caller.ADMIN, step.request(), step.version())));
      (isFiltered || !response.refusals().isEmpty() ? refused : allowed).add(step.api());
    }
  }
}
