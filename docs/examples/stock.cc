// A job with state: keeps the stock of each item in a Table. Each record of its two inputs names
// one item. Give it input with `echo tea | oncelog produce data/bought-0`.
// [example]
#include <iostream>
#include <string>

#include <oncelog/oncelog.h>
#include <oncelog/table.h>

using oncelog::Backend, oncelog::Consumer, oncelog::Producer, oncelog::Table;

static oncelog::Status run() {
  const oncelog::SubscribeOptions reading{.group = "stock"};
  ONCELOG_TRY_ASSIGN(auto backend, Backend::open_at("data", {{"bought"}, {"sold"}}));
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {.transactional_id = "stock"}));
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {"bought", "sold"}, reading));
  ONCELOG_TRY_ASSIGN(auto stock, Table::open(*producer, "stock"));
  while (true) {
    ONCELOG_TRY_ASSIGN(auto events, consumer->poll(100));
    if (events.empty()) return backend.close();
    ONCELOG_TRY(producer->begin_with(*consumer));
    for (const auto& [partition, record] : events) {
      ONCELOG_TRY_ASSIGN(auto before, stock->get(record.value_string()));
      long count = std::stol(std::string(before.value_or("0")));
      count += partition->topic == "bought" ? 1 : -1;
      ONCELOG_TRY(stock->put(record.value_string(), std::to_string(count)));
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
