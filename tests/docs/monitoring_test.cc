// The reference names every metric and event in the sources.
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tests/docs/pages.h"

namespace oncelog::test::docs {

namespace {

/// The first string literal after each `call`, in the sources under `folder`, if it is a name.
std::set<std::string> names_after(const char* folder, const char* call) {
  std::set<std::string> names;
  for (const auto& file : std::filesystem::recursive_directory_iterator(repository() / folder)) {
    if (!file.is_regular_file()) continue;
    const std::string source = text_of(file.path());
    for (std::size_t at = source.find(call); at != std::string::npos; at = source.find(call, at)) {
      at += std::string_view(call).size();
      const std::string name = between(source.substr(at, source.find(';', at) - at), "\"", "\"");
      if (!name.empty() && name != "broker" &&
          name.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string::npos)
        names.insert(name);
    }
  }
  return names;
}

TEST(MonitoringReference, HasEveryEventAndMetric) {
  const std::string page = text_of("docs/reference/monitoring.md");
  for (const auto& [folder, call] : {std::pair{"tools/broker", "Level::k"},
                                     {"tools/broker/commands", " warn("},
                                     {"tools/common/metadata", "notes.push_back("},
                                     {"txn/store", "{\"info\","},
                                     {"txn/store", "{\"warn\","},
                                     {"txn/store", "{\"error\","},
                                     {"txn/store", "\n  page.metric("},
                                     {"tools/broker/status", "_header("},
                                     {"tools/broker/status", "scalar_metric("}}) {
    const std::set<std::string> names = names_after(folder, call);
    EXPECT_FALSE(names.empty()) << call;
    for (const std::string& name : names)
      EXPECT_TRUE(name == "unknown" || page.find('`' + name + '`') != std::string::npos) << name;
  }
}

}  // namespace

}  // namespace oncelog::test::docs
