// The example of docs/guides/concepts.md: a job with two inputs and a compacted changelog.
// [example]
#include <iostream>
#include <map>
#include <string>

#include <oncelog/oncelog.h>

using oncelog::Backend, oncelog::Consumer, oncelog::Producer;
using Stock = std::map<std::string, long>;

static oncelog::Result<Stock> restore(const Backend& backend) {
  // Without a group, a consumer starts at the beginning of the log.
  ONCELOG_TRY_ASSIGN(auto reader, Consumer::subscribe(backend, {"stock"}));
  for (Stock stock;;) {
    ONCELOG_TRY_ASSIGN(auto changes, reader->poll());
    if (changes.empty()) return stock;
    for (const auto& [partition, record] : changes)
      stock[std::string(record.key_string())] = std::stol(std::string(record.value_string()));
  }
}

static oncelog::Status run() {
  const oncelog::TopicOptions changelog{.name = "stock", .config = {{"cleanup.policy", "compact"}}};
  const oncelog::SubscribeOptions reading{.group = "stock"};
  ONCELOG_TRY_ASSIGN(auto backend, Backend::open_at("data", {{"bought"}, {"sold"}, changelog}));
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {.transactional_id = "stock"}));
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {"bought", "sold"}, reading));
  ONCELOG_TRY_ASSIGN(Stock stock, restore(backend));
  while (true) {
    ONCELOG_TRY_ASSIGN(auto events, consumer->poll(100));
    if (events.empty()) return backend.close();
    ONCELOG_TRY(producer->begin_with(*consumer));
    for (const auto& [partition, record] : events) {
      const std::string item(record.value_string());
      stock[item] += partition->topic == "bought" ? 1 : -1;
      const std::string count = std::to_string(stock[item]);
      ONCELOG_TRY(producer->send_to("stock", {.key = item, .value = count}));
    }
    ONCELOG_TRY(producer->commit());
    std::cout << "counted " << events.size() << " events" << std::endl;
  }
}

int main() {
  const oncelog::Status status = run();
  if (!status.ok()) std::cerr << to_string(status.error()) << '\n';
  return status.ok() ? 0 : 1;
}
// [example]
