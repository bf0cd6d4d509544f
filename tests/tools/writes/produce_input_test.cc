// The input formats and settings of `produce`, and the round trip through `consume --json`.
#include <filesystem>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"
#include "oncelog/io.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/writes/broker_directory.h"
#include "tools/common/partition/record_parser.h"

namespace oncelog::tools {
namespace {

class ProduceInput : public BrokerDirectory {
 protected:
  /// Returns the messages of `produce`.
  static std::string produce(const std::string& input, const std::string& options,
                             int exit_code = 0) {
    put("input", input);
    const ProgramRun result = run_program("produce own/t-0 <input " + options);
    EXPECT_EQ(result.exit_code, exit_code) << input << '\n' << result.errors;
    return result.errors;
  }
  static LogOptions settings_in(const std::string& partition) {
    const auto io = make_system_io().value();
    return read_stored_options(io->files(), partition).value().value_or(LogOptions());
  }
  static std::string stored() { return run("consume own/t-0 --keys"); }
  /// The output of `consume --json` without its summary.
  static std::string stored_json(const std::string& partition) {
    const std::string lines = run_program("consume --json " + partition).out;
    return lines.substr(0, lines.rfind(R"({"records":)"));
  }
};

TEST(RecordJson, RestoresEverySequenceOfTwoBytesAndTheLimitsOfUtf8) {
  std::vector<std::string> samples{"",
                                   "\xed\xa0\x80",
                                   "\xe0\x80\x80",
                                   "\xf4\x8f\xbf\xbf",
                                   "\xf4\x90\x80\x80",
                                   "\xef\xbf\xbd",
                                   "\xef\xbb\xbf"};
  for (int bytes = 0; bytes <= 0xffff; ++bytes)
    samples.push_back({static_cast<char>(bytes >> 8), static_cast<char>(bytes)});

  for (const std::string& sample : samples) {
    RecordView record;
    record.value = std::as_bytes(std::span(sample));
    std::string line;
    append_record_json(line, record);
    const Result<Json> json = parse_json(line);
    ASSERT_OK(json);
    JsonRecord restored;
    ASSERT_OK(record_from_json(*json, restored));
    ASSERT_EQ(restored.input.value, sample) << line;
  }
}

TEST(KeySeparator, UnescapesOnlyTabsAndHexadecimalBytes) {
  EXPECT_EQ(unescape_separator("a\\t\\x1F"), "a\t\x1f");
  EXPECT_EQ(unescape_separator("\\x5ct"), "\\t");
  EXPECT_EQ(unescape_separator("\\|\\x1\\xg0\\"), "\\|\\x1\\xg0\\");
}

TEST_F(ProduceInput, RoundTripsTombstonesHeadersTimestampsAndBinaryData) {
  const std::string records =
      R"({"offset":0,"timestamp":1700000000000,"key":"é\n","value":null,"headers":[]})"
      "\n"
      R"({"offset":1,"timestamp":-1,"key":null,"value":"","headers":[["a",null],["a",""]]})"
      "\n"
      R"({"offset":2,"timestamp":5,"key":"�","value":"\u0000�","headers":[["�","x"]],)"
      R"("keyBase64":"/w==","valueBase64":"AJY=","headersBase64":[["/g==","eA=="]]})"
      "\n";

  EXPECT_EQ(produce(records, "--input-format json"), "");
  run("consume own/t-0 --json | " ONCELOG_PROGRAM " produce copy/t-0 --input-format json");

  EXPECT_EQ(stored_json("copy/t-0"), records);
  EXPECT_EQ(contents("copy/t-0/00000000000000000000.log"),
            contents("own/t-0/00000000000000000000.log"));
  EXPECT_EQ(run("consume copy/t-0 --keys --from 2"), std::string("\xff\t\0\x96\n", 5));
}

TEST_F(ProduceInput, AJsonLineKeepsNothingOfThePreviousOne) {
  const std::string large(300'000, 'x');
  produce(R"({"timestamp":1,"keyBase64":"YQ==","value":"first","headers":[["a","b"],["c","d"]]}
{"timestamp":2,"value":"2","headers":[["e",null]]}
{"timestamp":3,"value":")" +
              large + R"("}
{"value":null,"key":"k","timestamp":4}
{"valueBase64":"","timestamp":5}
)",
          "--input-format json");

  EXPECT_EQ(stored_json("own/t-0"),
            R"({"offset":0,"timestamp":1,"key":"a","value":"first","headers":[["a","b"],["c","d"]]}
{"offset":1,"timestamp":2,"key":null,"value":"2","headers":[["e",null]]}
{"offset":2,"timestamp":3,"key":null,"value":")" +
                large + R"(","headers":[]}
{"offset":3,"timestamp":4,"key":"k","value":null,"headers":[]}
{"offset":4,"timestamp":5,"key":null,"value":"","headers":[]}
)");
}

TEST_F(ProduceInput, DumpShowsARecordInEachForm) {
  produce(R"({"timestamp":5,"value":"\"\n","headers":[["h\u0085","x"],["n",null]]})",
          "--input-format json");

  EXPECT_TRUE(mentions(run("dump own/t-0 --text"),
                       "\nrecord offset=0 timestamp=5 sequence=-1 key=- value=\"\\n "
                       R"(headers=[["h\u0085","x"],["n",null]] batchBaseOffset=0)"
                       "\n"));
  EXPECT_TRUE(mentions(run("dump own/t-0 --text --jsonl"),
                       "}\n"
                       R"({"kind":"record","offset":0,"timestamp":5,"sequence":-1,"key":null,)"
                       R"("value":"\"\n","headers":[["h)"
                       "\xc2\x85"
                       R"(","x"],["n",null]],"batchBaseOffset":0})"
                       "\n"));
  EXPECT_TRUE(mentions(run("dump own/t-0 --records --json"),
                       R"(}],"records":[{"offset":0,"timestamp":5,"sequence":-1,"key":null,)"
                       R"("value":"Igo=","headers":[["h)"
                       "\xc2\x85"
                       R"(","eA=="],["n",null]],"batchBaseOffset":0}],)"));
}

TEST_F(ProduceInput, NamesTheInvalidJsonLineAndStoresThoseBeforeIt) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {R"({"value":)", "invalid JSON at byte"},
      {R"([{"value":"v"}])", "expected one JSON object per line"},
      {R"({"key":"k"})", R"("value" is missing)"},
      {R"({"payload":"v"})", R"("payload" is not one of)"},
      {R"({"value":{"a":1}})", R"("value" needs a string or null)"},
      {R"({"valueBase64":"!"})", R"("valueBase64" is not valid base64)"},
      {R"({"value":"edited","valueBase64":"/w=="})", R"("value" differs from "valueBase64")"},
      {R"({"value":"v","headers":{"a":"b"}})", R"("headers" must be an array)"},
      {R"({"value":"v","headers":[],"headersBase64":[["/w==",null]]})", R"("headers" differs)"},
      {R"({"value":"v","timestamp":1.5})", R"("timestamp" needs whole milliseconds)"}};
  std::string expected;

  for (const auto& [line, message] : cases) {
    const std::string input = "{\"value\":\"good\"}\n\n" + line + "\n{\"value\":\"late\"}\n";
    EXPECT_TRUE(mentions(produce(input, "--input-format json", 2), "line 3: " + message));
    expected += "null\tgood\n";
  }

  EXPECT_EQ(stored(), expected);
}

TEST_F(ProduceInput, RefusesTimestampsInSeconds) {
  for (const std::string time : {"1000000000", "1714521600", "9999999999"}) {
    const std::string input = "{\"value\":\"good\"}\n{\"value\":\"v\",\"timestamp\":" + time +
                              "}\n{\"value\":\"late\"}\n";
    EXPECT_TRUE(mentions(produce(input, "--input-format json", 2),
                         "line 2: \"timestamp\" " + time + " looks like seconds"));
  }

  EXPECT_EQ(stored(), "null\tgood\nnull\tgood\nnull\tgood\n");
}

TEST_F(ProduceInput, StoresTenDigitTimestampsOfAnExportOrWithForce) {
  produce(R"({"timestamp":999999999,"value":"a"}
{"timestamp":10000000000,"value":"b"}
{"timestamp":1714521600,"value":"c","offset":0})",
          "--input-format json");
  produce(R"({"timestamp":1714521601,"value":"d"})", "--input-format json --force");

  EXPECT_EQ(stored_json("own/t-0"),
            R"({"offset":0,"timestamp":999999999,"key":null,"value":"a","headers":[]}
{"offset":1,"timestamp":10000000000,"key":null,"value":"b","headers":[]}
{"offset":2,"timestamp":1714521600,"key":null,"value":"c","headers":[]}
{"offset":3,"timestamp":1714521601,"key":null,"value":"d","headers":[]}
)");
}

TEST_F(ProduceInput, CountsHeadersTowardsTheBatchSize) {
  const std::string line =
      R"({"value":"v","headers":[["h",")" + std::string(600'000, 'x') + "\"]]}\n";

  produce(line + line, "--input-format json");

  EXPECT_EQ(stored(), "null\tv\nnull\tv\n");
}

TEST_F(ProduceInput, DropsByteOrderMarksAndCrlfUnlessRaw) {
  const std::string mark = "\xef\xbb\xbf";

  EXPECT_EQ(produce(mark + "a\t1\r\n" + mark + "b\t\r\n" + mark, "--key-separator '\\t'"), "");
  EXPECT_EQ(produce(mark + "{\"key\":\"c\",\"value\":\"3\"}\r\n\r\n", "--input-format json"), "");
  EXPECT_EQ(produce(mark + "d=4\r\n", "--input-format raw --key-separator ="), "");

  EXPECT_EQ(stored(), "a\t1\nb\t\nc\t3\n" + mark + "d\t4\r\n");
}

TEST_F(ProduceInput, RefusesUtf16) {
  EXPECT_TRUE(mentions(produce(std::string("\xff\xfex\0\n\0", 6), "", 2), "iconv -f UTF-16"));

  EXPECT_EQ(stored(), "");
}

TEST_F(ProduceInput, WarnsOfInputThatWasProbablyMisread) {
  EXPECT_TRUE(mentions(produce("a=1\nb\nc\n", "--key-separator ="),
                       "no key for 2 lines without the separator '='; the first is line 2"));
  EXPECT_TRUE(mentions(produce("a\rb\r", ""), "carriage returns inside 1 line"));
  EXPECT_TRUE(mentions(produce(stored_json("own/t-0"), ""), "--input-format json"));
}

TEST_F(ProduceInput, KeepsSettingsThatWereGivenOnce) {
  produce("a\n", "--config segment.bytes=100 --config retention.ms=5000");
  produce("b\n", "--config segment.ms=9000 --durability written");
  produce("c\n", "--config segment.bytes=1000000 --dry-run");
  produce("c\n", "");

  EXPECT_TRUE(std::filesystem::exists("own/t-0/00000000000000000002.log"));
  const LogOptions settings = settings_in("own/t-0");
  EXPECT_EQ(settings.retention_ms, 5000);
  EXPECT_EQ(settings.segment_ms, 9000);
  EXPECT_EQ(settings.producer_expiration_ms, LogOptions().producer_expiration_ms);
}

TEST_F(ProduceInput, NeedsKeysOrForceOnceTheLogIsCompacted) {
  produce("", "--config cleanup.policy=compact");

  EXPECT_TRUE(mentions(produce("a=1\nb\n", "--key-separator =", 2), "line 2 has no key"));
  produce("c\n", "--force");

  EXPECT_EQ(stored(), "a\t1\nnull\tc\n");
  EXPECT_FALSE(settings_in("own/t-0").cleanup_delete);
}

TEST_F(ProduceInput, ASettingChangesKafkasConfigurationOfTheTopic) {
  run("produce data/profiles-0 --key-separator = --config segment.ms=9000 --force <lines");

  EXPECT_FALSE(settings_in("data/profiles-0").cleanup_delete);
}

TEST_F(ProduceInput, RefusesAnInvalidSettingBeforeItCreatesTheLog) {
  EXPECT_TRUE(mentions(refused("produce own/t-0 --config segment.bytes <lines"), "NAME=VALUE"));
  EXPECT_TRUE(mentions(refused("produce own/t-0 --config segment.size=1 <lines"), "segment.size"));
  EXPECT_TRUE(mentions(refused("produce own/t-0 --config segment.bytes=1M <lines"), "1M"));
}

}  // namespace
}  // namespace oncelog::tools
