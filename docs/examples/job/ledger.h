// The job of docs/guides/running-a-job.md: keeps a balance per account, and writes one statement
// for each payment.
#pragma once

#include <charconv>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <oncelog/oncelog.h>
#include <oncelog/table.h>

namespace ledger {

using oncelog::Backend, oncelog::Consumer, oncelog::Producer, oncelog::Table;

struct Job {
  std::unique_ptr<Producer> producer;
  std::unique_ptr<Consumer> consumer;
  std::unique_ptr<Table> balances;
};

inline std::vector<oncelog::TopicOptions> topics() {
  return {{"payments"}, {"statements"}, {"dead-letters"}};
}

inline oncelog::Result<Job> open_job(const Backend& backend) {
  Job job;
  ONCELOG_TRY_ASSIGN(job.producer, Producer::open(backend, {.transactional_id = "ledger"}));
  const oncelog::SubscribeOptions input{.group = "ledger", .records_max = 100};
  ONCELOG_TRY_ASSIGN(job.consumer, Consumer::subscribe(backend, {"payments"}, input));
  ONCELOG_TRY_ASSIGN(job.balances, Table::open(*job.producer, "balances"));
  return job;
}

inline std::optional<int> parse_amount(const std::string& text) {
  int amount = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), amount);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return amount;
}

inline oncelog::Status book(Job& job, const oncelog::ConsumedRecord& payment) {
  const std::string account(payment.record.key_string());
  const std::string value(payment.record.value_string());
  const std::optional<int> amount = parse_amount(value);
  if (!amount) return job.producer->send_to("dead-letters", {.key = account, .value = value});
  ONCELOG_TRY_ASSIGN(const auto stored, job.balances->get(account));
  const long before = std::stol(std::string(stored.value_or("0")));
  const std::string balance = std::to_string(before + *amount);
  ONCELOG_TRY(job.balances->put(account, balance));
  return job.producer->send_to("statements", {.key = account, .value = value + ' ' + balance});
}

/// Runs one transaction, and returns the number of payments in it.
inline oncelog::Result<std::size_t> book_next(Job& job) {
  ONCELOG_TRY_ASSIGN(auto payments, job.consumer->poll());
  if (payments.empty()) return payments.size();
  ONCELOG_TRY(job.producer->begin_with(*job.consumer));
  for (const oncelog::ConsumedRecord& payment : payments)
    ONCELOG_TRY(book(job, payment));
  ONCELOG_TRY(job.producer->commit());
  return payments.size();
}

}  // namespace ledger
