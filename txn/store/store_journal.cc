// Store core: the shared journals of the data directories.
#include <utility>

#include "txn/append/log_journal.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

Status close_journal(Shard& shard, JournalWriter& journal) {
  Status closed;
  ONCELOG_TRY(shard.run_blocking([&](Shard::Waiter& waiter) {
    journal.close([&](Status status) {
      closed = std::move(status);
      waiter.finish();
    });
  }));
  return closed;
}

/// From a message: the callers that a frame has just answered put their next appends into the next
/// one, instead of waiting behind a frame of the few that came during the sync. And behind the logs
/// that begin their groups at the end of that round.
void run_late(Shard& shard, const std::function<void()>& last) {
  const auto behind_groups = [&shard, last] { shard.at_round_end(nullptr, last); };
  shard.post([&shard, behind_groups] { shard.at_round_end(nullptr, behind_groups); });
}

JournalWriter::Options journal_options(Io& io, const std::string& directory,
                                       const StoreOptions& store) {
  JournalWriter::Options options;
  options.directory = directory;
  const Uuid id = make_uuid(directory, io.clock().wall_ms(), io.clock().monotonic_ns());
  for (std::size_t i = 0; i < sizeof(options.generation); ++i)
    options.generation = options.generation << 8 | id.bytes[i];
  options.bytes_max = store.journal_bytes_max / kJournalBlockBytes * kJournalBlockBytes;
  options.logs_min = store.journal_logs_min;
  return options;
}

}  // namespace

JournalWriter::Background StoreCore::background() {
  return [this](std::function<Status()> work, const std::function<void(Status)>& then) {
    auto status = std::make_shared<Status>();
    shard_.background([status, work = std::move(work)] { *status = work(); },
                      [status, then] { then(std::move(*status)); });
  };
}

/// While nobody drives the shard yet, and again when a journal that is left has gone: it has the
/// name until nobody needs it any more.
void StoreCore::start_journal(DataDir& root) {
  if (options_.commit == CommitStrategy::kSharedJournal && root.journal() == nullptr) {
    JournalWriter::Driver driver;
    driver.submit = [this](IoRequest request, std::function<void(IoCompletion &&)> done) {
      shard_.submit(std::move(request), nullptr, std::move(done));
    };
    driver.background = background();
    driver.at_round_end = [this](const std::function<void()>& last) { run_late(shard_, last); };
    root.set_journal(std::make_unique<JournalWriter>(io_->files(), std::move(driver),
                                                     journal_options(*io_, root.path(), options_)));
  }
  if (!root.left_journal().is_there()) {
    if (root.journal() != nullptr) root.journal()->start();
    return;
  }
  background()([&root] { return root.left_journal().settle(); },
               [this, &root](const Status& settled) {
                 if (directory_watch_.is_stopped()) return;  // the store ends
                 if (settled.ok()) return start_journal(root);
                 notify(
                     StoreEvent::Kind::kFailed, {},
                     root.path() +
                         ": until the store is opened again no log can be cut or opened twice: " +
                         to_string(settled.error()));
               });
}

/// Before a log that this run has had open is opened again: recovery may cut it.
Status StoreCore::settle_journal(const DataDir& root, const TopicPartition& name) {
  ONCELOG_TRY(root.left_journal().settle());
  if (root.journal() == nullptr) return {};
  Status settled;
  ONCELOG_TRY(shard_.run_blocking([&](Shard::Waiter& waiter) {
    oncelog::settle_journal(io_->files(), root, name, background(), [&](Status status) {
      settled = std::move(status);
      waiter.finish();
    });
  }));
  return settled;
}

/// A log that has moved to another data directory may come back, with the same topic id.
Status StoreCore::void_in_journal(const DataDir& root, const TopicPartition& name) {
  ONCELOG_TRY(root.left_journal().settle());
  JournalWriter* const journal = root.journal();
  if (journal == nullptr) return {};
  Status done;
  ONCELOG_TRY(shard_.run_blocking([&](Shard::Waiter& waiter) {
    JournalLog* const log = journal->find_log(name);
    if (log == nullptr) {
      waiter.finish();
      return;
    }
    journal->void_entries(*log, kAllEntries, [&](Status status) {
      done = std::move(status);
      waiter.finish();
    });
  }));
  return done;
}

/// Of a deleted log no entry matters; a new one of its name has another topic id.
Status StoreCore::forget_in_journal(const DataDir& root, const TopicPartition& name) {
  if (root.journal() == nullptr) return {};
  return shard_.run_blocking([&](Shard::Waiter& waiter) {
    if (JournalLog* const log = root.journal()->find_log(name)) root.journal()->forget(*log);
    waiter.finish();
  });
}

/// REQUIRES: all logs are closed.
Status StoreCore::close_journals() {
  Status first;
  for (const std::unique_ptr<DataDir>& root : roots_) {
    Status closed = root->left_journal().settle();
    if (closed.ok() && root->journal() != nullptr) closed = close_journal(shard_, *root->journal());
    if (first.ok() && !closed.ok()) first = std::move(closed);
  }
  return first;
}

}  // namespace oncelog
