// The syntax of sasl.jaas.config.
#include "tools/broker/settings/jaas.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace oncelog::tools::broker {
namespace {

std::string parsed_jaas(const std::string& config) {
  const Result<JaasEntry> entry = parse_jaas(config);
  if (!entry.ok()) return entry.error().message;
  std::string out = entry->module;
  for (const auto& [name, value] : entry->options)
    out.append(" ").append(name).append("=").append(value.reveal());
  return out;
}

TEST(Jaas, ReadsKafkasSyntax) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"a.B required;", "a.B"},
      {"a.B OPTIONAL x = \"1\"\ty='2' z=w-$_.9 ; ", "a.B x=1 y=2 z=w-$_.9"},
      {R"(a.B required x="1"y="2"x="3";)", "a.B x=3 y=2"},
      {R"(a.B required "user_a@b.c"="p; //q /* 'r'";)", "a.B user_a@b.c=p; //q /* 'r'"},
      {R"(a.B required x="\"\\\t\101\0611\344\q";)", "a.B x=\"\\\tA11\xC3\xA4q"},
      {"/* x=\"1\" */ a.B // c\n required /**/ y=\"\"; // d", "a.B y="},
      {"a.B required user_j\xC3\xBCrgen=\"\xE2\x80\x9C\";", "a.B user_j\xC3\xBCrgen=\xE2\x80\x9C"}};
  for (const auto& [config, expected] : cases)
    EXPECT_EQ(parsed_jaas(config), expected) << config;
}

TEST(Jaas, GivesThePositionOfAnErrorAndNoText) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "a login module at character 1"},
      {"a.B x=\"secret\";", "required, requisite, sufficient or optional at character 5"},
      {"a.B required x=\"secret\"", "a final ';' at character 24"},
      {"a.B required x=\"secret;", "a closing quote for the one at character 16"},
      {"a.B required x=\"secret\\", "a closing quote for the one at character 16"},
      {"a.B required x=my secret;", "'=' after the name of an option at character 25"},
      {"a.B required x=my/secret;", "NAME=\"VALUE\" or ';' at character 18"},
      {"a.B required x=;", "a value in straight quotes at character 16"},
      {"a.B required x=\xE2\x80\x9Csecret\xE2\x80\x9D;",
       "a value in straight quotes at character 16"},
      {"a.B required /* x=\"secret\";", "a final ';' at character 28"},
      {"a.B required; x=\"secret\";",
       "nothing after ';', because only one module is allowed at character 15"}};
  for (const auto& [config, expected] : cases)
    EXPECT_EQ(parsed_jaas(config), "expected " + expected) << config;
}

}  // namespace
}  // namespace oncelog::tools::broker
