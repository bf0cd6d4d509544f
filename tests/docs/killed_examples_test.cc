// Kills the manual's jobs with SIGKILL, and checks that each input record took effect once.
#include <sys/wait.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/oncelog.h"

#include "recovery/inspect/partition_directory.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"

namespace oncelog::test::docs {
namespace {

class KilledExample : public ::testing::Test {
 protected:
  /// Feeds and kills `program` until it was killed six times with input left, and then lets it
  /// finish. The kills are spread over the duration of a transaction.
  void kill_repeatedly(const std::string& program, const TopicPartition& output,
                       const std::function<void(Store&)>& feed) const {
    feed(*open_store());
    for (int round = 0, interrupted = 0; interrupted < 6 && !HasFailure(); ++round) {
      ASSERT_LT(round, 100) << "the program finished before the kills";
      // The second run recovers the files exactly as the first one left them.
      int commits = 0;
      for (const int percent : {10, 60}) {
        commits += run(program, percent + round % 3 * 17);
        if (commits < kTransactionsPerFeed) ++interrupted;
      }
      const std::shared_ptr<Store> store = open_store();
      const std::shared_ptr<Log> log = store->open_log(output).value();
      if (log->options().cleanup_compact) {
        ASSERT_OK(log->roll());
        ASSERT_OK(log->compact());
      }
      feed(*store);
    }
    run(program, std::nullopt);
  }

  /// Each batch needs its own transaction, because a poll reads at most 500 records.
  static void append(Store& store, const std::string& topic,
                     const std::function<std::string()>& next_value) {
    const auto log = store.open_log_with({topic, 0}, {.durability = Durability::kWritten}).value();
    for (int batches = 0; batches < kTransactionsPerFeed; ++batches) {
      RecordBatchBuilder batch;
      while (batch.size_bytes() < 530'000)
        batch.add({.value = next_value()});
      ASSERT_OK(log->append(std::move(batch).finish()));
    }
    ASSERT_OK(log->close());
  }

  void read(const TopicPartition& name, const std::function<void(const RecordView&)>& visit) const {
    const std::shared_ptr<Store> store = open_store();
    ASSERT_OK(store->open_log(name));
    const auto consumer = Consumer::open({store}, {name}).value();
    for (auto records = consumer->poll(); !records->empty(); records = consumer->poll()) {
      for (const ConsumedRecord& consumed : *records)
        visit(consumed.record);
    }
  }

  static std::string padded(int number) { return std::to_string(number) + std::string(1000, '.'); }

 private:
  static constexpr int kTransactionsPerFeed = 7;

  std::shared_ptr<Store> open_store() const {
    return Store::open({.data_dirs = {temp_.path("data")}, .background = false}).value();
  }

  /// Kills the program about `percent` into its third transaction. Returns its reported commits.
  int run(const std::string& program, std::optional<int> percent) const {
    const std::string command = "cd '" + temp_.string() + "' && echo $$ && exec '" + program + "'";
    std::FILE* const output = ::popen(command.c_str(), "r");
    std::array<char, 100> line{};
    const auto read_line = [&] { return std::fgets(line.data(), line.size(), output) != nullptr; };
    if (output == nullptr || !read_line()) throw std::runtime_error("cannot run " + command);
    const pid_t pid = std::stoi(line.data());
    const auto now = [] { return std::chrono::steady_clock::now(); };
    int commits = 0;
    for (auto previous = now(); read_line(); previous = now()) {
      if (++commits != 2 || !percent) continue;
      std::this_thread::sleep_for((now() - previous) * *percent / 100);
      ::kill(pid, SIGKILL);
    }
    const int status = ::pclose(output);
    EXPECT_TRUE(status == 0 || (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)) << status;
    // io_uring releases the files of a killed process a little later.
    const std::shared_ptr<Io> io = make_system_io().value();
    EXPECT_TRUE(eventually([&] { return !is_data_dir_in_use(io->files(), temp_.path("data")); }));
    return commits;
  }

  TempDirectory temp_;
};

TEST_F(KilledExample, OfTheJobGuideBillsEachOrderOnce) {
  int orders = 0;
  kill_repeatedly(ONCELOG_README_BILLING, {"invoices", 0},
                  [&](Store& store) { append(store, "orders", [&] { return padded(orders++); }); });

  int invoices = 0;
  int wrong = 0;
  read({"invoices", 0}, [&](const RecordView& invoice) {
    if (invoice.value_string() != "invoice for " + padded(invoices++)) ++wrong;
  });
  EXPECT_EQ(invoices, orders);
  EXPECT_EQ(wrong, 0);
}

TEST_F(KilledExample, OfTheConceptsPageCountsEachEventOnce) {
  std::map<std::string, int> expected;
  int events = 0;
  const auto next_item = [&](int items, int change) {
    std::string item = padded(events++ % items);
    expected[item] += change;
    return item;
  };
  kill_repeatedly(ONCELOG_README_STOCK, {"stock", 0}, [&](Store& store) {
    append(store, "bought", [&] { return next_item(3, 1); });
    append(store, "sold", [&] { return next_item(5, -1); });
  });

  std::map<std::string, int> stock;
  int changes = 0;
  read({"stock", 0}, [&](const RecordView& change) {
    stock[std::string(change.key_string())] = std::stoi(std::string(change.value_string()));
    ++changes;
  });
  EXPECT_EQ(stock, expected);
  EXPECT_LT(changes, events) << "the changelog was not compacted";
}

}  // namespace
}  // namespace oncelog::test::docs
