// kcat, kafkajs and python3-kafka against the broker.
#include <string>

#include <gtest/gtest.h>

#include "tests/source_dir.h"
#include "tests/tools/broker/clients/running_broker.h"

namespace oncelog::tools {
namespace {

class Kcat : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!has_program("kcat")) GTEST_SKIP() << kNoKcat;
  }
  static std::string kcat(const RunningBroker& broker) {
    return "kcat -b " + broker.address() + " -X reconnect.backoff.max.ms=200 ";
  }
};

TEST_F(Kcat, ProducesAndConsumesWithEveryCodec) {
  const RunningBroker broker;
  for (const std::string codec : {"none", "gzip", "snappy", "lz4", "zstd"}) {
    const Output output = run_shell(
        "set -e\n"
        "for i in $(seq 1000); do echo \"key-$i:the same text again and again, $i\"; done "
        ">$0.in\n" +
        kcat(broker) + "-P -t " + codec + " -z " + codec + " -K : <$0.in\n" + kcat(broker) +
        "-C -t " + codec + " -K : -e -q >$0.out\ncmp $0.in $0.out && echo same");

    EXPECT_EQ(output.text, "same\n") << codec;
  }
}

TEST_F(Kcat, KeepsKeysHeadersAndTombstones) {
  const RunningBroker broker;
  const Output output = run_shell("set -e\nprintf 'a:1\\nb:\\n' | " + kcat(broker) +
                                  "-P -t t -K : -Z -H colour=red -H empty=\n" + kcat(broker) +
                                  R"(-C -t t -e -q -f '%k %S %s [%h]\n')");

  EXPECT_EQ(output.text, "a 1 1 [colour=red,empty=]\nb -1  [colour=red,empty=]\n");
}

// The commit is acknowledged before its marker is written, so the first reader waits for a count.
TEST_F(Kcat, ProducesInATransaction) {
  const RunningBroker broker;
  const Output output =
      run_shell("set -e\nprintf 'a\\nb\\n' | " + kcat(broker) + "-P -t t -X transactional.id=tx\n" +
                kcat(broker) + "-C -t t -c 2 -q -X isolation.level=read_committed\n" +
                kcat(broker) + "-C -t t -e -q -X isolation.level=read_uncommitted");

  EXPECT_EQ(output.text.substr(output.text.size() - 8), "a\nb\na\nb\n") << output.text;
}

TEST_F(Kcat, ReadsAsAGroupWhatTheGroupHasNotRead) {
  RunningBroker broker;
  const std::string read =
      kcat(broker) + "-G readers t -e -q -X auto.offset.reset=earliest 2>/dev/null\n";

  EXPECT_EQ(run_shell("echo a | " + kcat(broker) + "-P -t t\n" + read).text, "a\n");
  broker.kill();
  broker.start();
  EXPECT_EQ(run_shell("echo b | " + kcat(broker) + "-P -t t\n" + read).text, "b\n");
}

class Kafkajs : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!has_kafkajs()) GTEST_SKIP() << kNoKafkajs;
  }
};

TEST_F(Kafkajs, IsFencedByASecondInstance) {
  const RunningBroker broker;
  const Output told = run_kafkajs("fence " + broker.address() + " letters tx");

  EXPECT_TRUE(told.text == "PRODUCER_FENCED\n" || told.text == "INVALID_PRODUCER_EPOCH\n")
      << told.text;
  ASSERT_EQ(run_kafkajs("end " + broker.address() + " letters END").exit_code, 0);
  EXPECT_EQ(run_kafkajs("consume " + broker.address() + " letters committed END").text, "new\n");
}

TEST_F(Kafkajs, TransformsWithItsOffsetsInTheTransaction) {
  const RunningBroker broker;
  const std::string& at = broker.address();
  ASSERT_EQ(run_kafkajs("produce " + at + " from a b").exit_code, 0);
  ASSERT_EQ(run_kafkajs("transact " + at + " from tx abort lost").exit_code, 0);
  ASSERT_EQ(run_kafkajs("end " + at + " from END1").exit_code, 0);
  const Output first = run_kafkajs("transform " + at + " from to copier copiers END1");
  ASSERT_EQ(first.exit_code, 0) << first.text;
  ASSERT_EQ(run_kafkajs("produce " + at + " from c").exit_code, 0);
  ASSERT_EQ(run_kafkajs("end " + at + " from END2").exit_code, 0);
  const Output second = run_kafkajs("transform " + at + " from to copier copiers END2");
  ASSERT_EQ(second.exit_code, 0) << second.text;
  ASSERT_EQ(run_kafkajs("end " + at + " to END").exit_code, 0);

  EXPECT_EQ(run_kafkajs("consume " + at + " to committed END").text, "js:a\njs:b\njs:c\n");
}

TEST_F(Kafkajs, AdministersGroups) {
  const RunningBroker broker;
  const std::string& at = broker.address();
  ASSERT_EQ(run_kafkajs("produce " + at + " from a b").exit_code, 0);
  ASSERT_EQ(run_kafkajs("end " + at + " from END").exit_code, 0);
  ASSERT_EQ(run_kafkajs("transform " + at + " from to tx copiers END").exit_code, 0);

  EXPECT_EQ(run_kafkajs("admin " + at + " from copiers").text,
            "copiers Empty consumer 3\nleft: \n");
}

TEST(PythonKafka, SpeaksTheOldProtocol) {
  // The one that Debian's packages belong to.
  if (run_shell("/usr/bin/python3 -c 'import kafka'").exit_code != 0)
    GTEST_SKIP() << "no python3-kafka: install Debian's package python3-kafka";
  const RunningBroker broker;
  const std::string client =
      "/usr/bin/python3 " ONCELOG_SOURCE_DIR "/tests/tools/broker/clients/python_client.py ";

  const Output output = run_shell("set -e\n" + client + "produce " + broker.address() +
                                  " t a b c\n" + client + "consume " + broker.address() +
                                  " t g 2\n" + client + "consume " + broker.address() + " t g 1");

  EXPECT_EQ(output.text, "a\nb\nc\n");
}

TEST(Serve, EndsCleanlyWhenItIsAskedTo) {
  RunningBroker broker;
  EXPECT_EQ(broker.stop(), 0);
}

}  // namespace
}  // namespace oncelog::tools
