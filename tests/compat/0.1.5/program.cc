// A program written against release 0.1.5. Do not adapt it to later headers.
//
//   program write   creates the stores `clean` and `journal`, and exits without closing the second
//   program check   checks each store, extends it, and checks it again after a restart
//
// In each store, a job has copied `orders` to `invoices`, whose stored retention is unlimited.
// data.tar.gz is the result of `write`, linked with that release.
#include <cstdio>
#include <cstdlib>
#include <string>

#include <oncelog/oncelog.h>

namespace oncelog {
namespace {

constexpr int kRecords = 12;

Status add_orders(Backend& backend, int first) {
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {}));
  for (int order = first; order < first + kRecords; ++order) {
    const std::string value = std::to_string(order);
    ONCELOG_TRY(producer->send({"orders", first == 0 ? 0 : 1}, {.value = value}));
  }
  return producer->flush();
}

Status bill(Backend& backend) {
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {.transactional_id = "billing"}));
  ONCELOG_TRY_ASSIGN(auto consumer,
                     Consumer::open(backend, {{"orders", 0}, {"orders", 1}}, {.group = "billing"}));
  while (true) {
    ONCELOG_TRY_ASSIGN(auto orders, consumer->poll(0));
    if (orders.empty()) return {};
    ONCELOG_TRY(producer->begin_with(*consumer));
    for (const ConsumedRecord& order : orders) {
      const std::string value(order.record.value_string());
      ONCELOG_TRY(producer->send({"invoices", 0}, {.value = value}));
    }
    ONCELOG_TRY(producer->commit());
  }
}

Status check_invoices(Backend& backend, int count) {
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::open(backend, {{"invoices", 0}}, {}));
  std::string found;
  std::string expected;
  for (int order = 0; order < count; ++order)
    expected += std::to_string(order) + ' ';
  while (found.size() < expected.size()) {
    ONCELOG_TRY_ASSIGN(auto invoices, consumer->poll(60'000));
    if (invoices.empty()) break;
    for (const ConsumedRecord& invoice : invoices)
      found += std::string(invoice.record.value_string()) + ' ';
  }
  if (found == expected) return {};
  return make_error(ErrorCode::kInvalidArgument, "wrong invoices: " + found);
}

Status run_round(const std::string& name, int round) {
  auto options = broker_preset({name});
  options.reserve_bytes = 0;
  ONCELOG_TRY_ASSIGN(auto backend, Backend::open(options, {{"orders", 2}, {"invoices"}}));
  for (const char* const topic : {"orders", "invoices"}) {
    ONCELOG_TRY_ASSIGN(auto log, backend.store->find_log({topic, 0}));
    if (round == 0) ONCELOG_TRY(log->configure({{"retention.ms", "-1"}}));
    if (log->options().retention_ms != -1)
      return make_error(ErrorCode::kInvalidArgument, "the stored retention was lost");
  }
  ONCELOG_TRY(add_orders(backend, round * kRecords));
  ONCELOG_TRY(bill(backend));
  ONCELOG_TRY(check_invoices(backend, (round + 1) * kRecords));
  if (round == 0 && name == "journal") std::_Exit(0);
  return backend.close();
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  const bool writes = argc > 1 && std::string(argv[1]) == "write";
  for (const char* const name : {"clean", "journal"}) {
    for (int round = writes ? 0 : 1; round < (writes ? 1 : 3); ++round) {
      const oncelog::Status status = oncelog::run_round(name, round);
      if (status.ok()) continue;
      std::printf("%s: %s\n", name, to_string(status.error()).c_str());
      return 1;
    }
  }
}
