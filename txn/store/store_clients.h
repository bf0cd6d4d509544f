// Notifies a store's producers and consumers of the changes that they cannot see in their logs, and
// holds the state that they share.
//
// THREADS  any.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class TableClaim;

struct TableClaims {
  Mutex mutex;
  std::map<std::string, std::weak_ptr<TableClaim>> by_topic ONCELOG_GUARDED_BY(mutex);
};

/// The first record of a log that `delete_consumed` must keep until a group commits past it.
struct ProtectedRecord {
  std::weak_ptr<const void> log;
  std::uint64_t generation = 0;  ///< of the log's read view; a removal of batches changes it
  Offset offset = kNoOffset;
};

class StoreClients {
 public:
  /// Its functions run under a lock, on the thread that makes the change. They must not block.
  class Client {
   public:
    virtual ~Client() = default;
    virtual void on_log_opened(const TopicPartition&) {}
    /// The store still delivers events. An error becomes the result of the close.
    virtual Status on_closing() { return {}; }
  };

  /// Notifies `client` while it exists. Declare it as the client's last member.
  class Registration {
   public:
    Registration(StoreClients& clients, Client& client) : clients_(clients) {
      const MutexLock lock(clients_.mutex_);
      entry_ = clients_.all_.insert(clients_.all_.end(), &client);
    }
    Registration(const Registration&) = delete;
    Registration& operator=(const Registration&) = delete;
    ~Registration() {
      const MutexLock lock(clients_.mutex_);
      clients_.all_.erase(entry_);
    }

   private:
    StoreClients& clients_;
    std::list<Client*>::iterator entry_;
  };

  void on_log_opened(const TopicPartition& name) ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    for (Client* const client : all_)
      client->on_log_opened(name);
  }
  void on_closing() ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    is_closing_ = true;
    for (Client* const client : all_) {
      Status closing = client->on_closing();
      if (dropped_.ok()) dropped_ = std::move(closing);
    }
  }
  /// A destructor has dropped records, and cannot return the error itself.
  void on_dropped(Error error) ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (dropped_.ok()) dropped_ = std::move(error);
  }
  /// The result of the store's close: its own error, or else the first one about dropped records.
  Status close_status(const Status& closed) ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return closed.ok() ? dropped_ : closed;
  }
  bool is_closing() ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return is_closing_;
  }
  TableClaims& table_claims() { return table_claims_; }
  /// Records that `group` keeps the input in `topic` from being deleted. False if that is known.
  bool add_blocking_group(const std::string& topic, const std::string& group)
      ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return blocking_groups_.emplace(topic, group).second;
  }
  ProtectedRecord protected_record(const TopicPartition& name) ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return protected_records_[name];
  }
  void set_protected_record(const TopicPartition& name, ProtectedRecord record)
      ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    protected_records_[name] = std::move(record);
  }

 private:
  TableClaims table_claims_;
  Mutex mutex_;
  std::set<std::pair<std::string, std::string>> blocking_groups_ ONCELOG_GUARDED_BY(mutex_);
  std::map<TopicPartition, ProtectedRecord> protected_records_ ONCELOG_GUARDED_BY(mutex_);
  std::list<Client*> all_ ONCELOG_GUARDED_BY(mutex_);
  bool is_closing_ ONCELOG_GUARDED_BY(mutex_) = false;
  Status dropped_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
