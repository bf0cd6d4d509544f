// Java properties files, and NAME=VALUE arguments.
#include "tools/common/properties.h"

#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/io.h"

#include "tests/support/temp_directory.h"
#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools {
namespace {

Properties properties_in(std::string_view contents) {
  return parse_properties(contents).value().values;
}

TEST(PropertiesFiles, HaveJavasSeparatorsAndLineEnds) {
  EXPECT_EQ(
      properties_in("\xEF\xBB\xBF a = b=c# \r\nb:2\rc\f3\n\nd\ne = = x\n=y\nb\t4"),
      (Properties{{"", "y"}, {"a", "b=c#"}, {"b", "4"}, {"c", "3"}, {"d", ""}, {"e", "= x"}}));
}

TEST(PropertiesFiles, ContinueEntriesButNotComments) {
  EXPECT_EQ(properties_in("# note\\\na=x,\\\r\n  y,\\\n #z\n ! note\nb=1\\\n\nc=\\\\\nd=2\\"),
            (Properties{{"a", "x,y,#z"}, {"b", "1"}, {"c", "\\"}, {"d", "2"}}));
}

TEST(PropertiesFiles, DecodeEscapesInNamesAndValues) {
  EXPECT_EQ(properties_in(R"(a\=\ \u0062=C\:\\x\ty\nz)"), (Properties{{"a= b", "C:\\x\ty\nz"}}));
  EXPECT_EQ(properties_in(R"(a=\u00e9\u20AC\ud83d\ude00\ud83d.)").at("a"),
            "\xC3\xA9\xE2\x82\xAC\xF0\x9F\x98\x80?.");
}

TEST(PropertiesFiles, AreUtf8OrLatin1) {
  EXPECT_EQ(properties_in("a=caf\xC3\xA9\nb=caf\xE9"),
            (Properties{{"a", "caf\xC3\xA9"}, {"b", "caf\xC3\xA9"}}));
}

TEST(PropertiesFiles, RecordWhereAnEntryStarts) {
  const PropertiesFile file = parse_properties("a=0\r\nb=1\\\n2\n\na=3").value();
  EXPECT_EQ(file.lines.at("a"), 5U);
  EXPECT_EQ(file.lines.at("b"), 2U);
}

TEST(PropertiesFiles, WarnOfBackslashesWithoutEffect) {
  const PropertiesFile file = parse_properties("a=se\\cr\\et\nb=x,\\ \nc=\\:\\\\ ").value();
  EXPECT_EQ(file.values, (Properties{{"a", "secret"}, {"b", "x,"}, {"c", ":\\"}}));
  EXPECT_EQ(file.warnings,
            (std::vector<std::string>{
                R"(line 1: a single backslash is dropped; write \\ to keep it)",
                "line 2: a backslash that is followed by blanks does not continue the line"}));
}

TEST(PropertiesFiles, AreRefusedWithALineNumberAndNoValue) {
  for (const std::string escape : {"\\users", "\\u12", "\\u+123", "\\u"}) {
    EXPECT_EQ(parse_properties("a=1\npassword=" + escape).error().message,
              R"(line 2: \u must be followed by four hex digits; write \\ for a backslash)");
  }
  EXPECT_EQ(parse_properties(std::string_view("\xFF\xFEx\0=\0", 6)).error().message,
            "line 1: the file contains NUL bytes, as UTF-16 does; save it as UTF-8");
}

TEST(PropertiesFiles, ToolsReadMetaPropertiesAsTheStoreDoes) {
  const test::TempDirectory directory;
  std::ofstream(directory.path("meta.properties")) << "node.id = 7\rcluster.id=a\\:b\r\n";
  const auto io = make_system_io().value();

  EXPECT_EQ(read_meta_property(io->files(), directory.path(""), "node.id"), "7");
  EXPECT_EQ(read_meta_property(io->files(), directory.path(""), "cluster.id"), "a:b");
  EXPECT_EQ(read_meta_property(io->files(), directory.path(""), "broker.id"), "");
}

TEST(PropertyArguments, AreSplitButNotUnescaped) {
  const auto [name, value] = parse_property(" t:a = b\\n=c ").value();
  EXPECT_EQ(name, "t:a");
  EXPECT_EQ(value, "b\\n=c");
  EXPECT_FALSE(parse_property("a").ok());
  EXPECT_FALSE(parse_property(" =b").ok());
}

}  // namespace
}  // namespace oncelog::tools
