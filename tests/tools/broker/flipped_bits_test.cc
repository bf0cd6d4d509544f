// Flips bits in every kind of oncelog.* file, and checks that no corrupt value is used.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"
#include "oncelog/recorded_loss.h"
#include "oncelog/sim_bucket.h"

#include "index/sidecar.h"
#include "recovery/inspect/format_file.h"
#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/tools/broker/tiered_requests.h"
#include "tools/broker/cluster/damaged_copies.h"
#include "tools/broker/cluster/health_table.h"
#include "tools/broker/cluster/moves_file.h"
#include "tools/broker/replication/in_sync_times.h"
#include "tools/broker/topics/remote_deletions.h"
#include "tools/common/metadata/member_file.h"
#include "tools/common/metadata/security_file.h"
#include "txn/datadir/catalog_file.h"
#include "txn/datadir/data_dir.h"
#include "txn/datadir/legacy/move_markers.h"
#include "txn/log/remote/bucket_identity.h"
#include "txn/store/pending_settings.h"

namespace oncelog::tools::broker {
namespace {

using FileKinds = std::set<std::string>;

/// The words after `oncelog.` at the start of a string literal or of a file name in one.
void add_named_kinds(const std::filesystem::path& source, FileKinds& kinds) {
  std::ifstream lines(source);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with('#')) continue;
    for (const std::string_view prefix : {"\"oncelog.", "/oncelog."}) {
      for (std::size_t at = line.find(prefix); at != std::string::npos;
           at = line.find(prefix, at)) {
        at += prefix.size();
        std::string kind =
            line.substr(at, line.find_first_not_of("abcdefghijklmnopqrstuvwxyz-", at) - at);
        if (kind.starts_with("reserve")) kind = "reserve";
        if (!kind.empty()) kinds.insert(kind);
      }
    }
  }
}

TEST(FileKinds, AreAllKnownToTheseTests) {
  FileKinds known{"catalog", "cleaner-offsets", "high-watermarks", "in-sync-times",
                  "journal", "log-starts",      "manifest",        "member",
                  "moves",   "moving",          "remote-deletion", "repairs",
                  "reserve", "security",        "settings",        "sidecar",
                  "topics"};
  known.insert({"bucket", "bucket-url", "format", "heartbeat", "pending", "run"});
  // Nothing reads the contents of these.
  known.insert(
      {"barred", "deleted", "moved", "producer-ids", "restore", "secured", "tmp", "unconfirmed"});

  FileKinds named;
  for (const char* const folder :
       {"storage", "index", "recovery", "txn", "tools/broker", "tools/cli", "tools/common"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(
             std::filesystem::path(ONCELOG_SOURCE_DIR) / folder)) {
      const std::filesystem::path& path = entry.path();
      // The features that a broker registers have such names too.
      if (path.extension() == ".cc" || (path.extension() == ".h" && path.stem() != "features"))
        add_named_kinds(path, named);
    }
  }

  EXPECT_EQ(named, known) << "add a test for each new kind of file";
}

/// A single node with two data directories, and a tiered topic with one uploaded record.
class FlippedBits : public ::testing::Test {
 protected:
  void SetUp() override {
    SimClient client(sim_);
    client.call<CreateTopicsResponse>(kCreateTopics, 4, creation_of("t", kTieredTopic));
    for (const Offset offset : {0, 1}) {
      Buffer batch = batch_of({tiered_value(offset)});
      client.call<ProduceResponse>(kProduce, 7, produce_to("t", 0, batch));
    }
    ASSERT_TRUE(sim_.run_until([this] { return log().offsets().local_start == 1; }));
  }
  Log& log() { return *sim_.broker().topics().find("t", 0)->log; }
  FileSystem& files() { return sim_.io().files(); }

  /// `is_used` reads the file as the product does, and returns whether it got any value from it.
  void expect_each_flip_noticed(const std::string& path, const std::function<bool()>& is_used) {
    ASSERT_TRUE(is_used()) << path;
    std::vector<std::byte> bytes = disk_->read_file(path).value();
    ASSERT_FALSE(bytes.empty()) << path;
    for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
      bytes[bit / 8] ^= std::byte{1} << (bit % 8);
      ASSERT_OK(disk_->write_file(path, bytes));
      ASSERT_FALSE(is_used()) << path << ", bit " << bit;
      bytes[bit / 8] ^= std::byte{1} << (bit % 8);
    }
    ASSERT_OK(disk_->write_file(path, bytes));
  }
  template <class Load>
  void expect_each_flip_refused(const std::string& path, const Load& load) {
    expect_each_flip_noticed(path, [&] {
      const auto loaded = load(files(), path.substr(0, path.rfind('/')));
      return loaded.ok() || loaded.error().code != ErrorCode::kDamaged ||
             loaded.error().path != path;
    });
  }

  const TopicPartition name_{"t", 0};
  const std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimBroker sim_{[](BrokerOptions& options) {
                   options.data_dirs = {"/a", "/b"};
                   options.remote.store = std::make_shared<SimBucket>();
                   options.remote.upload_wait_ms_max = -1;
                   options.remote.interval_ms = options.retention_interval_ms = 100;
                 },
                 disk_};
};

TEST_F(FlippedBits, InTheTopics) {
  expect_each_flip_refused("/b/oncelog.topics", [](FileSystem& from, const std::string& data_dir) {
    return load_topics(from, data_dir);
  });
}

TEST_F(FlippedBits, InTheCatalog) {
  expect_each_flip_refused("/a/oncelog.catalog", load_catalog);
}

TEST_F(FlippedBits, InTheSettings) {
  expect_each_flip_refused(log().directory() + "/oncelog.settings", read_stored_options);
}

TEST_F(FlippedBits, InTheManifest) {
  expect_each_flip_refused(log().directory() + "/oncelog.manifest", read_manifest_copy);
}

TEST_F(FlippedBits, InTheIdentityOfTheBucket) {
  expect_each_flip_refused("/a/oncelog.bucket",
                           std::bind_front(&StateFile::load, kBucketIdentityFile));
}

TEST_F(FlippedBits, InTheUrlOfTheBucket) {
  expect_each_flip_refused("/a/oncelog.bucket-url",
                           std::bind_front(&StateFile::load, StateFile{"oncelog.bucket-url"}));
}

TEST_F(FlippedBits, InTheTokenOfTheRun) {
  expect_each_flip_refused("/a/oncelog.run",
                           std::bind_front(&StateFile::load, StateFile{"oncelog.run"}));
}

TEST_F(FlippedBits, InPendingSettings) {
  const LogSettings settings{{.retention_ms = 5}, {.named = {{"retention.ms", "5"}}}};
  ASSERT_OK(files().make_directory("/c"));
  ASSERT_OK(save_pending_settings(files(), "/c", "t", settings));
  const std::vector<DirEntry> entries = files().list("/c").value();
  expect_each_flip_noticed("/c/" + entries.at(0).name, [&] {
    PendingSettings pending;
    pending.load(files(), "/c", entries);
    return pending.apply("t", settings).options.retention_ms != -1;
  });
}

TEST_F(FlippedBits, InTheHeartbeat) {
  const std::string key = "oncelog.heartbeat";
  auto& bucket = dynamic_cast<SimBucket&>(*sim_.options().remote.store);
  ASSERT_OK(disk_->write_file("/copy", bucket.read(key).value()));
  expect_each_flip_noticed("/copy", [&] {
    bucket.write(key, disk_->read_file("/copy").value());
    return read_remote_heartbeat(bucket).ok();
  });
}

TEST_F(FlippedBits, InTheSidecar) {
  const std::string path = log().directory() + "/oncelog.sidecar";
  expect_each_flip_noticed(path, [&] { return decode_sidecar(*disk_->read_file(path)).ok(); });
}

TEST_F(FlippedBits, InTheSecurityFile) {
  ASSERT_OK(save_security_file(files(), "/a", encode_security_file({.acls = {Acl()}})));
  expect_each_flip_refused("/a/oncelog.security", load_security_file);
}

TEST_F(FlippedBits, InTheMemberFile) {
  ASSERT_OK(save_member_file(files(), "/a", {{TopicId{1}}, 7}));
  expect_each_flip_refused("/a/oncelog.member", load_member_file);
}

TEST_F(FlippedBits, InTheRepairs) {
  HealthTable table;
  table.set(name_, {.is_damaged = true});
  ASSERT_OK(table.save(files(), {"/a"}));
  expect_each_flip_noticed("/a/oncelog.repairs", [&] {
    HealthTable loaded;
    return loaded.load(files(), "/a").ok() || !loaded.entries().empty();
  });
}

TEST_F(FlippedBits, InTheMoves) {
  ASSERT_OK(save_moves(files(), "/a", {name_}));
  expect_each_flip_noticed("/a/oncelog.moves", [&] { return !load_moves(files(), "/a").empty(); });
}

TEST_F(FlippedBits, InTheFormatVersion) {
  expect_each_flip_noticed("/a/oncelog.format",
                           [&] { return load_format_version(files(), "/a").ok(); });
}

TEST_F(FlippedBits, InTheInSyncTimes) {
  InSyncTimes times(sim_.broker().loop(), sim_.broker().options().io,
                    [] { return std::set<std::string>(); });
  times.save(log(), 5);
  const auto has_time = [&] { return !read_in_sync_times(files(), "/b").empty(); };
  ASSERT_TRUE(sim_.run_until(has_time));
  expect_each_flip_noticed("/b/oncelog.in-sync-times", has_time);
}

TEST_F(FlippedBits, InADeletionNote) {
  note_and_delete_logs(sim_.broker().store(), files(), {{name_, log().topic_id()}}, {});
  const std::vector<std::string> paths = disk_->paths();
  const auto note = std::ranges::find_if(paths, [](const std::string& path) {
    return path.starts_with("a/oncelog.remote-deletion.");
  });
  ASSERT_NE(note, paths.end());
  const std::string path = '/' + *note;
  expect_each_flip_noticed(path, [&] { return load_deletion_note(files(), path).ok(); });
}

TEST_F(FlippedBits, InTheNoteOfADamagedReplica) {
  ASSERT_OK(files().make_directory("/a/t-stray"));
  ASSERT_OK(prepare_damaged_copy(files(), {name_, "/a/t-stray"}, {1}, CommittedEnd{3, 9}));
  expect_each_flip_noticed("/a/t-stray/repair.oncelog", [&] {
    return !find_damaged_copies(sim_.broker().store(), files()).empty();
  });
}

TEST_F(FlippedBits, InTheCopiesOfTheCheckpoints) {
  const DataDir::Options options{.path = "/c", .copies_checkpoints = true};
  std::vector<std::string> notes;
  {
    const std::unique_ptr<DataDir> data_dir = DataDir::open(files(), options, notes).value();
    data_dir->set_log_start(name_, 3);
    data_dir->set_cleaned_to(name_, 5);
    data_dir->set_high_watermark(name_, 7);
    ASSERT_OK(data_dir->write());
  }
  for (const std::string kind : {"log-starts", "cleaner-offsets", "high-watermarks"}) {
    expect_each_flip_noticed("/c/oncelog." + kind, [&] {
      notes.clear();
      const std::unique_ptr<DataDir> data_dir = DataDir::open(files(), options, notes).value();
      const CheckpointedState state = data_dir->checkpointed_state_of(name_);
      data_dir->limit_to_copies(name_);
      return notes.empty() || state.log_start_max != 3 || state.gaps_end != 5 ||
             data_dir->checkpointed_state_of(name_).high_watermark != 7;
    });
  }
}

TEST_F(FlippedBits, InTheMoveMarkerOfAnEarlierRelease) {
  const std::string destination = "/b";
  const auto write = [&] {
    return disk_->write_file("/c/oncelog.moving", std::as_bytes(std::span(destination)));
  };
  ASSERT_OK(write());
  expect_each_flip_noticed("/c/oncelog.moving", [&] {
    const auto is_online = [&](const std::string& path) { return path == destination; };
    return resolve_legacy_move_source(files(), "/c", is_online).ok() && write().ok();
  });
}

/// A store that lost power with three batches in its journal.
class FlippedBitsAfterACrash : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.options().commit = CommitStrategy::kSharedJournal;
    machine_.options().journal_bytes_max = 256 << 10;
    ASSERT_OK(machine_.start({"/a"}));
    const std::shared_ptr<Log> log = machine_.store().open_log({"t", 0}, {}).value();
    const std::shared_ptr<Log> later = machine_.store().open_log({"later", 0}, {}).value();
    ASSERT_OK(log->append(batch_of({"value"})));
    // Corruption of the last frame cannot be distinguished from a torn write.
    for (int i = 0; i < 2; ++i)
      ASSERT_OK(later->append(batch_of({"filler"})));
    batch_ = first_batch_of(*log);
    machine_.lose_power();
  }
  static std::vector<std::byte> first_batch_of(const Log& log) {
    FetchBuffer buffer;
    const FetchPage page = log.fetch({}, buffer).value();
    if (page.batches().empty()) return {};
    return {page.batches().front().bytes().begin(), page.batches().front().bytes().end()};
  }
  /// Returns whether the flip was reported. Otherwise it must have had no effect.
  bool restart_with_flip(const std::string& path, std::vector<std::byte> bytes, std::size_t at) {
    oncelog::testing::SimMachine copy(machine_.disk().clone());
    bytes.at(at) ^= std::byte{1} << (at % 8);
    EXPECT_OK(copy.disk().write_file(path, bytes));
    if (const Status started = copy.start({"/a"}); !started.ok()) {
      EXPECT_EQ(started.error().path, path);
      return true;
    }
    const bool is_reported = !accept_recorded_losses(copy.io().files(), "/a")->empty();
    EXPECT_OK(accept_recorded_losses(copy.io().files(), "/a/t-0"));
    const std::vector<std::byte> batch = first_batch_of(**copy.store().open_log({"t", 0}));
    EXPECT_TRUE(batch == batch_ || (batch.empty() && is_reported)) << path << ", byte " << at;
    return is_reported;
  }

  oncelog::testing::SimMachine machine_;
  std::vector<std::byte> batch_;
};

TEST_F(FlippedBitsAfterACrash, InTheJournal) {
  const std::string path = "/a/oncelog.journal";
  const std::vector<std::byte> bytes = machine_.disk().read_file(path).value();
  int reported = 0;
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    if (bytes[at] != std::byte{0} && restart_with_flip(path, bytes, at)) ++reported;
  }
  EXPECT_GT(reported, 0);
}

TEST_F(FlippedBitsAfterACrash, InTheReserve) {
  machine_.options().background = true;
  ASSERT_OK(machine_.start({"/a"}));
  for (int tick = 0; tick < 100 && machine_.paths_with("oncelog.reserve").empty(); ++tick) {
    machine_.store().poll(50'000'000);
    machine_.run_until_idle();
  }
  machine_.kill();
  const std::string path = '/' + machine_.paths_with("oncelog.reserve").at(0);
  std::vector<std::byte> bytes = machine_.disk().read_file(path).value();
  if (bytes.empty()) bytes.resize(1);
  EXPECT_FALSE(restart_with_flip(path, bytes, 0));
}

}  // namespace
}  // namespace oncelog::tools::broker
