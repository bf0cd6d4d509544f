// How `serve` reports its listeners and problems with its security and bucket settings.
#include <array>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/waiting.h"
#include "tests/tools/broker/clients/running_broker.h"

namespace oncelog::tools {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class ServeSettings : public ::testing::Test {
 protected:
  /// A broker whose data directory is a file gives its warnings, but accepts no connection.
  std::string attempt(const std::string& settings, const std::string& flags = "",
                      const std::string& data = "file", int exit_code = 2) {
    std::ofstream(directory_.path("file")) << settings;
    const Output run = run_shell("cd " + directory_.string() + " && chmod 644 file && " +
                                 ONCELOG_PROGRAM + " serve " + data + " --config file " + flags);
    EXPECT_EQ(run.exit_code, exit_code) << run.text;
    EXPECT_THAT(run.text, Not(HasSubstr("hunter2")));
    EXPECT_THAT(run.text, Not(HasSubstr("event=listening")));
    return run.text;
  }

  const test::TempDirectory directory_;
};

constexpr const char* kScramListener =
    "listeners=SASL_PLAINTEXT://:0\nsasl.enabled.mechanisms=SCRAM-SHA-256\n";

TEST_F(ServeSettings, KeepKafkasStockFileOnLoopback) {
  std::ofstream(directory_.path("stock")) << "listeners=PLAINTEXT://:9092,CONTROLLER://:9093\n";
  RunningBroker broker("--config " + directory_.path("stock"));
  EXPECT_TRUE(broker.address().starts_with("127.0.0.1:")) << broker.address();
  EXPECT_THAT(broker.log(), HasSubstr("event=listening about=" + broker.address()));
  EXPECT_THAT(broker.log(), HasSubstr("stock: line 1: listeners is ignored"));
  EXPECT_THAT(broker.log(), Not(HasSubstr("unsafe")));
}

TEST_F(ServeSettings, RefuseAMistypedRetention) {
  const std::vector<std::array<std::string, 2>> cases{
      {"log.retention.hour", "log.retention.hours"},
      {"LOG_RETENTION_HOURS", "log.retention.hours"},
      {"log.retention.days", "log.retention.hours"},
      {"log.retention.months", "log.retention.hours"},
      {"retention.years", "log.retention.hours"},
      {"offsets.retention.months", "offsets.retention.minutes"},
      {"retention.period", "log.retention.hours"},
      {"log.retention.period", "log.retention.hours"},
      {"log.retention.bytes.per.topic", "log.retention.bytes"},
      {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
      {"log.retention.size", "log.retention.bytes"},
      {"log.retention.gb", "log.retention.bytes"},
      {"log.retention.hr", "log.retention.hours"},
      {"log.retention.min", "log.retention.minutes"},
      {"log.retention.millis", "log.retention.ms"},
      {"log.retention.time.ms", "log.retention.ms"},
      {"KAFKA_CFG_LOG_RETENTION_HOURS", "log.retention.hours"},
      {"retention.ms", "log.retention.ms"}};
  for (const auto& [given, intended] : cases) {
    EXPECT_THAT(attempt(given + "=720\n", "--check-config", "new"),
                HasSubstr("did you mean " + intended + "?"));
  }
  attempt(
      "metadata.max.retention.ms=1\nrsm.config.retention.ms=1\njob.retention.ms=1\n"
      "log4j.retention.days=1\nlog.retention.enabled=true\nretention.policy=x\n",
      "--check-config", "new", 0);
  EXPECT_THAT(attempt("#\nlog.retention.days=365\n", "--port 0"),
              HasSubstr("line 2: log.retention.days is not supported; did you mean"));
  EXPECT_THAT(attempt("cleanup.policy=compact\n", "--port 0"), HasSubstr("Correct it, or remove"));
  const std::string both =
      attempt("log.retention.days=1\nlog.retention.gb=1\n", "--check-config", "new");
  EXPECT_THAT(both, HasSubstr("line 1"));
  EXPECT_THAT(both, HasSubstr("line 2"));
}

TEST_F(ServeSettings, RefuseTheFileOfAZooKeeperBrokerUnlessASingleNodeIsAskedFor) {
  const std::string file = "zookeeper.connect=127.0.0.1:2181\n";
  EXPECT_THAT(attempt(file, "--port 0"), HasSubstr("line 1: zookeeper.connect is set"));
  attempt(file, "--check-config", "new");
  attempt(file, "--check-config --override process.roles=", "new", 0);
}

TEST_F(ServeSettings, SayWhichRetentionIsInForce) {
  EXPECT_THAT(RunningBroker("").log(), HasSubstr("no record expires"));
  EXPECT_THAT(RunningBroker("--override log.retention.hours=1").log(),
              HasSubstr("deleted in topics without settings of their own: retention.ms=3600000"));
}

TEST_F(ServeSettings, ReportAMissingBucketWithoutRefusingToStart) {
  const std::string url = "file://" + directory_.path("absent");
  RunningBroker broker(
      "--override remote.log.storage.system.enable=true --override remote.storage.url=" + url);
  const std::string event = "event=remote_failed about=broker message=\"cannot renew the heartbeat";
  EXPECT_TRUE(test::eventually([&] { return broker.log().contains(event); }));
  EXPECT_EQ(broker.stop(), 0);
}

TEST_F(ServeSettings, WarnOfPlaintextOutsideLoopback) {
  EXPECT_THAT(
      attempt("", "--listen 0.0.0.0:0 --advertise name"),
      HasSubstr("uses PLAINTEXT outside loopback: records travel in plaintext, and anyone"));
  EXPECT_THAT(attempt(kScramListener), HasSubstr("uses SASL_PLAINTEXT outside loopback"));
}

TEST_F(ServeSettings, MoveTheFirstListenerAndKeepItsProtocol) {
  std::ofstream(directory_.path("scram")) << kScramListener;
  const std::string log =
      RunningBroker("--listen localhost --advertise name:7 --config " + directory_.path("scram"))
          .log();
  EXPECT_THAT(log, HasSubstr("about=localhost:"));
  EXPECT_THAT(log, HasSubstr("\"SASL_PLAINTEXT with SCRAM-SHA-256; advertised as name:7"));
  EXPECT_THAT(log, Not(HasSubstr("unsafe")));
  EXPECT_THAT(attempt("", "--listen 0.0.0.0:0"), HasSubstr("--advertise is required"));
  EXPECT_THAT(attempt("", "--port 0 --advertise 0.0.0.0"), HasSubstr("that clients can reach"));
}

TEST_F(ServeSettings, WarnIfNobodyCanLogIn) {
  std::ofstream(directory_.path("scram")) << kScramListener;
  RunningBroker broker("--listen 127.0.0.1 --config " + directory_.path("scram"));
  EXPECT_THAT(broker.log(), HasSubstr("event=no_users"));
}

TEST_F(ServeSettings, NameTheLineAndNeverShowASecret) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"#\nssl.client.auht=required\n", "line 2: unknown security setting ssl.client.auht"},
      {"ssl.keystore.passwordhunter2\n", "line 1: unknown security setting"},
      {"listners=SSL://:0\n", "unknown security setting listners; did you mean listeners?"},
      {"\n  user_al=\"hunter2\";\n", "line 2: the entry is not a supported setting; if it"},
      {"num.partitions=1\\\nssl.key.password=hunter2\n",
       "line 1: the value of num.partitions contains the setting ssl.key.password"},
      {"ssl.keystore.key=-----BEGIN \\ \nMIIEhunter2/+\nhunter2==\nmy.hunter2\n",
       "line 1: a backslash that is followed by blanks"},
      {"authorizer.class.name=\n  org.apache.kafka.metadata.authorizer.StandardAuthorizer\n",
       "line 2: the class must be on the line"},
      {"ssl.key.password=hunter2\\u1\n", "line 1: \\u must be followed"},
      {"\nssl.key.password=hunter2\n", "line 2: the file has secrets"},
      {"\nlisteners=SSL://0.0.0.0:0\nssl.keystore.location=k\n", "line 2: advertised.listeners"}};
  for (const auto& [settings, expected] : cases)
    EXPECT_THAT(attempt(settings, "--port 0"), HasSubstr(expected));
  for (const char* const argument : {"ssl.key.password:hunter2", "'ssl.key.password hunter2'",
                                     "ssl.key.password:hunter2=", "hunter2", "hunter2=x"}) {
    EXPECT_NE(attempt("", std::string("--port 0 --override ") + argument), "");
  }
}

TEST_F(ServeSettings, HideTheSecretOfAnUnexpectedArgument) {
  EXPECT_THAT(attempt("", "--ssl.key.password=h --ssl.key.password=hhunter2"),
              HasSubstr("--ssl.key.password=[hidden] --ssl.key.password=[hidden] (see"));
  EXPECT_THAT(attempt("", "'--sasl.JAAS.config=a user_al=hunter2'"), HasSubstr("config=[hidden]"));
  EXPECT_THAT(attempt("", "--prot=1"), HasSubstr("--prot=1"));
}

TEST_F(ServeSettings, WarnOfCredentialsThatEveryUserCanRead) {
  using std::filesystem::perms;
  const std::string path = directory_.path("data/oncelog.security");
  std::filesystem::create_directory(directory_.path("data"));
  std::ofstream(path) << "corrupt";
  std::filesystem::permissions(path, perms::owner_read | perms::others_read);
  EXPECT_THAT(attempt("", "--port 0", "data", 1), HasSubstr("its mode lets every user read it"));
  std::filesystem::permissions(path, perms::owner_read);
  const std::string log = attempt("", "--port 0", "data", 1);
  EXPECT_THAT(log, Not(HasSubstr("unsafe_setting")));
  EXPECT_THAT(log, HasSubstr("restore it from another data directory or a backup"));
}

TEST_F(ServeSettings, CheckCertificatesBeforeTheDirectoryIsCreated) {
  EXPECT_THAT(attempt("listeners=SSL://127.0.0.1:0\nssl.keystore.location=absent.pem\n", "", "new"),
              HasSubstr("file: line 2: listener SSL: absent.pem"));
  EXPECT_FALSE(std::filesystem::exists(directory_.path("new")));
}

constexpr const char* kProviders =
    "config.providers=e,f,d\n"
    "config.providers.e.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
    "config.providers.f.class=org.apache.kafka.common.config.provider.FileConfigProvider\n"
    "config.providers.d.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider\n";

TEST_F(ServeSettings, ResolveTheVariablesOfKafkasProviders) {
  std::ofstream(directory_.path("values")) << "key=one\n";
  std::ofstream(directory_.path("key")) << "two\n";
  const std::string file =
      kProviders + std::string("num.partitions=${f:values:key}${e:PWD}${d:.:key}\n");
  EXPECT_THAT(attempt(file), HasSubstr("\"one" + directory_.string() + "two\""));
  EXPECT_THAT(attempt(file + "config.providers.e.param.allowlist.pattern=P"),
              HasSubstr("allowlist.pattern excludes it"));
  EXPECT_THAT(attempt(file + "config.providers.f.param.allowed.paths=other"),
              HasSubstr("allowed.paths excludes it"));
  EXPECT_THAT(attempt(file + "config.providers.f.param.allowed.path=other"),
              HasSubstr("allowed.path is unknown"));
  for (const std::string entry :
       {"log.dirs=${DATA}", "log.dirs=${e:NOT_SET}", "log.dirs=${f:values:other}",
        "log.dirs=${d:.:none}", "ssl.key.password=${a:hunter2}"})
    EXPECT_THAT(attempt(kProviders + entry),
                HasSubstr("line 5: " + entry.substr(0, entry.find('=')) + ": cannot resolve"));
}

TEST_F(ServeSettings, NeverTurnAListIntoADirectory) {
  EXPECT_THAT(attempt("", "", "a,/b"), HasSubstr("looks like a list"));
  EXPECT_FALSE(std::filesystem::exists(directory_.path("a,")));
}

TEST_F(ServeSettings, FailTheCheckWithAMistypedCleanupPolicy) {
  for (const std::string given :
       {"cleanup.policy", "log.cleaner.policy", "log.cleanup.polcy", "KAFKA_LOG_CLEANUP_POLICY",
        "log.retention.policy", "log.cleaner.cleanup.policy", "log.cleanup.policies",
        "default.cleanup.policy"}) {
    EXPECT_THAT(attempt(given + "=compact\n", "--check-config", "new"),
                HasSubstr("did you mean log.cleanup.policy?"));
  }
}

TEST_F(ServeSettings, PassTheCheckWithNamesThatLimitNoRetentionOfTheBroker) {
  EXPECT_THAT(attempt("log.cleanup.policy=compact\nlog.cleaner.min.compaction.lag.ms=1\n"
                      "log.retention.check.interval=1\nlog.cleanup.interval.mins=1\n"
                      "audit.log.retention.months=6\njob.cleanup.policy=x\ncleanup.time=1\n"
                      "confluent.tier.cleanup.policy=x\n",
                      "--check-config", "new", 0),
              Not(HasSubstr("did you mean")));
}

TEST_F(ServeSettings, AreCheckedAllAtOnceAndInOrderOfImportance) {
  const std::string ignored = "num.io.threads=8\nremote.storage.url=file:///bucket\n";
  const std::string report =
      attempt(ignored + "num.partitions=x\nlog.retention.ms=7d\n", "--check-config", "new");
  EXPECT_LT(std::max(report.find("line 3"), report.find("line 4")), report.find("line 2"));
  EXPECT_LT(report.find("line 2"), report.find("Ignored tuning"));
  EXPECT_THAT(report, HasSubstr("Java broker:\n  file: line 1"));
  EXPECT_EQ(
      attempt("max.connections=5\n", "--check-config --override num.network.threads=4", "new", 0),
      "The settings are valid.\n");
  EXPECT_THAT(attempt("num.network.thread=4\n", "--check-config", "new", 0),
              HasSubstr("check its spelling"));
  EXPECT_THAT(attempt("log.dirs=a,a\n", "--check-config", ""), HasSubstr("listed twice"));
  EXPECT_FALSE(std::filesystem::exists(directory_.path("new")));
}

TEST_F(ServeSettings, OfPluginsAndOtherDistributionsShareOneLine) {
  const std::string foreign =
      "rsm.config.chunk.size=4194304\nrsm.config.storage.aws.secret.access.key=hunter2\n"
      "rlmm.config.remote.log.metadata.topic.replication.factor=1\nconfluent.license=\n";
  const std::string line =
      "Ignored settings of plugins and other distributions: confluent.* (1), rlmm.config.* (1), "
      "rsm.config.* (2)\n";
  EXPECT_EQ(attempt(foreign, "--check-config", "new", 0), line + "The settings are valid.\n");
  EXPECT_THAT(attempt(foreign + "num.partitions=x\n", "--check-config", "new"), HasSubstr(line));

  const std::string report =
      attempt(foreign + "remote.storage.url=file:///bucket\nzookeeper.connect=zk\n",
              "--check-config --override process.roles=", "new", 0);
  EXPECT_THAT(report, HasSubstr("line 5: remote.storage.url"));
  EXPECT_THAT(report, HasSubstr("line 6: zookeeper.connect"));
  EXPECT_THAT(report, HasSubstr(line + "The settings are valid. Read the warnings"));
  EXPECT_THAT(report, Not(HasSubstr("spelling")));
}

TEST_F(ServeSettings, AreNotReportedAsMissingAfterTheCheckHasRefusedThem) {
  const std::vector<std::array<std::string, 3>> cases{
      {"listeners=SASL_PLAINTEXT://127.0.0.1:0\nsasl.enabled.mechanisms=PLAIN\n", "has no users",
       "GSSAPI"},
      {"listeners=SSL://127.0.0.1:0\nlistener.name.ssl.ssl.keystore.location=absent.pem\n",
       "absent.pem", "needs a certificate"},
      {"authorizer.class.name=Own\nsuper.users=User:a\n", "supports only", "is not set"},
      {"remote.log.storage.system.enable=true\nremote.storage.url=ftp://b\n", "line 2", "needs"}};
  for (const auto& [file, real, invented] : cases) {
    const std::string report = attempt(file, "--check-config", "new");
    EXPECT_THAT(report, HasSubstr(real));
    EXPECT_THAT(report, Not(HasSubstr(invented)));
  }
}

TEST_F(ServeSettings, RefuseAMistypedNameOfTheBucket) {
  const std::string typo = "remote.storage.endpont=http://127.0.0.1:9000\n";
  const std::string report =
      attempt(typo + "remote.storage.url=file:///b\n", "--check-config", "new");
  EXPECT_THAT(report, HasSubstr("line 1"));
  EXPECT_THAT(report, HasSubstr("unsupported broker setting remote.storage.endpont"));
  EXPECT_THAT(attempt(typo, "--check-config", "new", 0), HasSubstr("remote.storage.endpont"));
}

TEST(ServeProcess, ListensOnEveryAddressOfItsNameAndStopsOnHangup) {
  std::signal(SIGHUP, SIG_DFL);
  RunningBroker broker("--listen localhost");
  const std::string port = broker.address().substr(broker.address().rfind(':') + 1);
  EXPECT_EQ(run_shell("set -e; for host in 127.0.0.1 $(getent ahosts localhost | cut -d' ' -f1); "
                      "do : </dev/tcp/$host/" +
                      port + "; done")
                .exit_code,
            0);
  EXPECT_EQ(broker.stop(SIGHUP), 0);
  EXPECT_THAT(broker.log(), HasSubstr("event=stopped"));
}

TEST(ServeProcess, IsLiveButNotReadyWithoutAController) {
  const Output probes = run_shell("cd $(dirname $0); " ONCELOG_PROGRAM R"sh( serve data \
    --monitoring 127.0.0.1:0 --override process.roles=broker --override node.id=1 \
    --override cluster.id=b25jZWxvZy10ZXN0LWlkMQ --override controller.listener.names=C \
    --override controller.quorum.voters=9@127.0.0.1:1 \
    --override listeners=PLAINTEXT://127.0.0.1:0 &>log &
    until port=$(grep -soP 'event=monitoring about=\S+:\K\d+' log); do sleep 0.1; done
    for route in livez readyz; do
      exec 3<>/dev/tcp/127.0.0.1/$port
      printf 'GET /%s HTTP/1.1\r\n\r\n' $route >&3
      head -n 1 <&3
    done
    kill $!; wait)sh");
  EXPECT_EQ(probes.text, "HTTP/1.1 200 OK\r\nHTTP/1.1 503 Service Unavailable\r\n");
}

TEST(RecoverCommand, EndsWithTheProblems) {
  const Output report = run_shell("cd $(dirname $0); oncelog=" ONCELOG_PROGRAM R"(
    for name in a-0 b-0; do seq 3 | $oncelog produce data/$name; done >/dev/null
    truncate -s -5 data/a-0/*.log
    $oncelog recover data 2>/dev/null | tail -n 2)");
  EXPECT_THAT(report.text, HasSubstr("2 partitions, 0 with a truncated tail, problems: 1\n"));
  EXPECT_THAT(report.text, HasSubstr("a-0: "));
}

}  // namespace
}  // namespace oncelog::tools
