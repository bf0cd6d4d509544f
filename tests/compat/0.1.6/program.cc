// A program written against release 0.1.6. Do not adapt it to later headers.
//
//   program write   creates the store `clean`, its copy `backup`, and the store `journal`, and
//                   exits without closing the last
//   program check   checks each store, extends it, and checks it again after a restart
//
// In each store, a job has copied `orders` to `invoices`, which is partitioned by customer.
// data.tar.gz is the result of `write`, linked with that release.
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <oncelog/io.h>
#include <oncelog/io_queue.h>
#include <oncelog/oncelog.h>

namespace oncelog {
namespace {

constexpr int kRecords = 12;
constexpr int kCustomers = 4;

/// Initialises every member by position.
Error failure(std::string message) {
  return Error{ErrorCode::kInvalidArgument, std::move(message), 0, "", -1, -1};
}

std::string customer_of(int order) {
  return "customer " + std::to_string(order % kCustomers);
}

Result<Backend> open_store(const std::string& name) {
  return Backend::open_at(name, {{"orders", 2}, {"invoices", 3}});
}

Status add_orders(const Backend& backend, int first) {
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {}));
  for (int order = first; order < first + kRecords; ++order) {
    const std::string key = customer_of(order);
    const std::string value = std::to_string(order);
    ONCELOG_TRY(producer->send({"orders", first == 0 ? 0 : 1}, {.key = key, .value = value}));
  }
  return producer->flush();
}

Status bill(const Backend& backend) {
  ONCELOG_TRY_ASSIGN(auto producer, Producer::open(backend, {.transactional_id = "billing"}));
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {"orders"},
                                                        {.group = "billing", .records_max = 5}));
  while (true) {
    ONCELOG_TRY_ASSIGN(auto orders, consumer->poll(0));
    if (orders.empty()) return {};
    ONCELOG_TRY(producer->begin_with(*consumer));
    for (const ConsumedRecord& order : orders) {
      ONCELOG_TRY(producer->send_to(
          "invoices", {.key = order.record.key_string(), .value = order.record.value_string()}));
    }
    ONCELOG_TRY(producer->commit());
  }
}

/// Each customer's invoices are in order, and in one partition whichever release wrote them.
Status check_invoices(const Backend& backend, int count) {
  ONCELOG_TRY_ASSIGN(auto consumer, Consumer::subscribe(backend, {"invoices"}));
  std::map<std::string, std::string> expected;
  for (int order = 0; order < count; ++order)
    expected[customer_of(order)] += std::to_string(order) + ' ';
  std::map<std::string, std::string> found;
  std::map<std::string, TopicPartition> partitions;
  for (int seen = 0;;) {
    ONCELOG_TRY_ASSIGN(auto invoices, consumer->poll(seen < count ? 60'000 : 0));
    if (invoices.empty()) break;
    for (const ConsumedRecord& invoice : invoices) {
      const std::string customer(invoice.record.key_string());
      if (partitions.try_emplace(customer, *invoice.partition).first->second != *invoice.partition)
        return failure(customer + " has invoices in two partitions");
      found[customer] += std::string(invoice.record.value_string()) + ' ';
      ++seen;
    }
  }
  if (found == expected) return {};
  std::string message = "wrong invoices: ";
  for (const auto& entry : found)
    message += entry.second;
  return failure(message);
}

Status check_backup(const Backend& backend, const std::string& name, int count) {
  ONCELOG_TRY(backend.back_up(name));
  ONCELOG_TRY_ASSIGN(auto copy, open_store(name));
  ONCELOG_TRY(bill(copy));  // adds nothing, because the group's offsets were copied too
  ONCELOG_TRY(check_invoices(copy, count));
  return copy.close();
}

Status run_round(const std::string& name, int round) {
  const int count = (round + 1) * kRecords;
  ONCELOG_TRY_ASSIGN(auto backend, open_store(name));
  ONCELOG_TRY(add_orders(backend, round * kRecords));
  ONCELOG_TRY(bill(backend));
  ONCELOG_TRY(check_invoices(backend, count));
  if (round == 0 && name == "journal") std::_Exit(0);
  if (round == 0) ONCELOG_TRY(backend.back_up("backup"));
  if (round == 2) ONCELOG_TRY(check_backup(backend, name + "-copy", count));
  return backend.close();
}

/// Submits a request that initialises every member by position.
Status check_io_request() {
  ONCELOG_TRY_ASSIGN(auto io, make_system_io());
  ONCELOG_TRY_ASSIGN(auto file, io->files().open("request", OpenMode::kCreate));
  ONCELOG_TRY_ASSIGN(auto queue, io->make_queue());
  std::vector<Buffer> buffers;
  buffers.emplace_back(std::vector<std::byte>(3));
  queue->submit(IoRequest{IoRequest::Kind::kWrite, 7, file, 5, std::move(buffers), false, true});
  std::vector<IoCompletion> done;
  while (done.empty())
    queue->poll(done, -1);
  ONCELOG_TRY(done[0].status);
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  if (done[0].token != 7 || stat.size != 8) return failure("wrong token or file size");
  return io->files().unlink("request");
}

bool report(const std::string& name, const Status& status) {
  if (!status.ok()) std::printf("%s: %s\n", name.c_str(), to_string(status.error()).c_str());
  return status.ok();
}

}  // namespace
}  // namespace oncelog

int main(int argc, char** argv) {
  const bool writes = argc > 1 && std::string(argv[1]) == "write";
  if (!oncelog::report("IoRequest", oncelog::check_io_request())) return 1;
  for (const std::string name : {"clean", "backup", "journal"}) {
    if (writes && name == "backup") continue;
    for (int round = writes ? 0 : 1; round < (writes ? 1 : 3); ++round) {
      if (!oncelog::report(name, oncelog::run_round(name, round))) return 1;
    }
  }
}
