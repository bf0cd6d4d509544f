// The example of docs/guides/running-a-job.md: writes exactly one invoice for each order.
// [example]
#include <iostream>
#include <string>

#include <oncelog/oncelog.h>

using oncelog::Backend, oncelog::Consumer, oncelog::Producer;

static oncelog::Status run() {
  ONCELOG_TRY_ASSIGN(auto backend, Backend::open_at("data", {{"orders"}, {"invoices"}}));
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {.transactional_id = "billing"}));
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {"orders"}, {.group = "billing"}));
  while (true) {
    ONCELOG_TRY_ASSIGN(auto orders, consumer->poll(100));  // up to 500; waits up to 100 ms
    if (orders.empty()) return backend.close();
    ONCELOG_TRY(producer->begin_with(*consumer));
    for (const oncelog::ConsumedRecord& order : orders) {
      const std::string invoice = "invoice for " + std::string(order.record.value_string());
      ONCELOG_TRY(producer->send_to("invoices", {.value = invoice}));
    }
    ONCELOG_TRY(producer->commit());  // the invoices and the consumer's position, or neither
    std::cout << "billed " << orders.size() << " orders" << std::endl;
  }
}

int main() {
  const oncelog::Status status = run();
  if (!status.ok()) std::cerr << to_string(status.error()) << '\n';
  return status.ok() ? 0 : 1;
}
// [example]
