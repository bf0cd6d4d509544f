// The calls of Table, and Backend::delete_consumed. Each producer has at most one table.
#include <map>
#include <string>
#include <utility>

#include <oncelog/table.h>

#include "tests/previous/driver/calls.h"

namespace oncelog::driver {
namespace {

Table& table_of(Process& process, Step& step) {
  const auto found = process.tables.find(step.get("producer", 0));
  if (found == process.tables.end()) throw Skipped();
  return *found->second;
}

/// In the order of the keys, because `for_each` has none.
void observe_entries(Process& process, const Table& table) {
  std::map<std::string, std::string> entries;
  process.out.add("visited", table.for_each([&](std::string_view key, std::string_view value) {
    return entries.emplace(key, value).second;
  }));
  for (const auto& [key, value] : entries)
    process.out.add("entry[" + key + ']', value);
}

void open_table(Process& process, Step& step) {
  Producer& producer = process.producer(step);
  const int slot = step.get("producer", 0);
  if (!step.flag("keep_previous")) process.tables.erase(slot);
  process.settle();
  auto opened = Table::open(producer, step.text("topic", "state"));
  process.out.result(opened.status());
  if (opened.ok()) process.tables[slot] = std::move(*opened);
}

void get_entry(Process& process, Step& step) {
  const auto value = table_of(process, step).get(step.text("entry", "k"));
  process.out.result(value.status());
  if (value.ok() && *value) process.out.add("value", std::string(**value));
}

}  // namespace

void add_table_calls(Calls& calls) {
  calls["Table.open"] = open_table;
  calls["Table.get"] = get_entry;
  calls["Table.put"] = [](Process& process, Step& step) {
    process.out.result(table_of(process, step).put(step.text("entry", "k"), step.text("value")));
  };
  calls["Table.erase"] = [](Process& process, Step& step) {
    process.out.result(table_of(process, step).erase(step.text("entry", "k")));
  };
  calls["Table.for_each"] = [](Process& process, Step& step) {
    observe_entries(process, table_of(process, step));
  };
  calls["Table.destroy"] = [](Process& process, Step& step) {
    process.tables.erase(step.get("producer", 0));
  };
  calls["Backend.delete_consumed"] = [](Process& process, Step& step) {
    process.out.result(process.backend.delete_consumed(
        step.text("topic", "a"), step.get<std::vector<std::string>>("groups", {"g"})));
  };
}

}  // namespace oncelog::driver
