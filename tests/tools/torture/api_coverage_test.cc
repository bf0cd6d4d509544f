// The store workload must call every public function that changes stored state.
//
// A new public function that is not const fails these tests until it is listed here.
#include <cctype>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "tools/torture/sim/run.h"

namespace oncelog::torture {
namespace {

using Names = std::set<std::string>;

Names names_in(const std::string& text) {
  std::istringstream words(text);
  Names names;
  for (std::string word; words >> word;)
    names.insert(word);
  return names;
}

Names changing_functions() {
  return names_in(R"(
    Store::open Store::open_log Store::open_logs Store::create_logs Store::move_log
    Store::delete_log Store::delete_logs Store::poll Store::checkpoint Store::close
    Store::retire_data_dir Store::open_log_with Store::open_logs_with
    Store::create_logs_async Store::delete_logs_async Store::back_up

    Log::append Log::set_high_watermark Log::assign_leader_epoch Log::delete_records Log::truncate
    Log::truncate_fully Log::roll Log::flush Log::expire_producers Log::apply_retention
    Log::checkpoint_to Log::scrub Log::compact Log::set_options Log::close
    Log::append_record Log::append_records
    Log::resign_leadership Log::configure set_log_settings open_logs_as create_logs_as

    TransactionCoordinator::open TransactionCoordinator::init_producer
    TransactionCoordinator::add_partitions TransactionCoordinator::add_offsets
    TransactionCoordinator::begin_write TransactionCoordinator::end
    TransactionCoordinator::force_abort TransactionCoordinator::forget_absent
    TransactionCoordinator::abort_timed_out TransactionCoordinator::expire_idle
    TransactionCoordinator::produce TransactionCoordinator::produce_all
    TransactionCoordinator::close TransactionRecovery::finish

    OffsetStore::open OffsetStore::commit OffsetStore::remove OffsetStore::remove_topic
    OffsetStore::expire OffsetStore::store_group
    OffsetStore::forget_group OffsetStore::store_consumer_group

    Producer::open Producer::send Producer::flush Producer::begin Producer::send_offsets
    Producer::commit Producer::abort Producer::prepare Producer::complete Consumer::commit
    Table::open Table::put Table::erase

    copy_partition_directory back_up_data_directory
    apply_repair repair_partitions accept_recorded_losses)");
}

/// These act only on corrupt files, so the corruption workload calls them.
Names repairing_functions() {
  return names_in(R"(
    SegmentRepair::begin SegmentRepair::append SegmentRepair::commit SegmentRepair::discard)");
}

/// These need a bucket, so the tiered workload calls them.
Names tiering_functions() {
  return names_in(
      "Log::sync_remote Log::restart_from_remote Store::delete_remote delete_remote_log "
      "require_bucket_ownership Log::set_tiering_consent adopt_bucket_history");
}

/// These need several brokers, so `torture cluster` calls them instead of the store workload.
Names cluster_functions() {
  return names_in(R"(
    TransactionCoordinator::load TransactionCoordinator::unload
    TransactionCoordinator::set_under_min_isr
    Store::renew_remote_heartbeat
    OffsetStore::load OffsetStore::unload OffsetStore::set_under_min_isr)");
}

/// These only combine functions that the store workload calls, and have crash sweeps of their own.
Names combining_functions() {
  return names_in("Backend::open Backend::open_at Consumer::subscribe Producer::send_to");
}

/// These need a single node with a missing disk, so the test SettingsAlternation calls them.
Names single_node_functions() {
  return names_in("save_pending_settings remove_pending_settings");
}

/// These change only memory, their arguments or a scratch file.
Names read_only_functions() {
  return names_in(R"(
    Store::find_log Store::stored_options Log::when Log::wait Log::cancel_wait Log::cancel_waits
    Log::when_replicated Log::pause_uploads
    Store::when_any Store::wait_any response_error_of transaction_version_of
    Log::start_verification Log::note_refusal Consumer::wake_up read_stored_options stored_config
    ReadOnlyStore::open ReadOnlyLog::refresh ReadOnlyLog::read ReadOnlyLog::offset_for_time
    ReadOnlyLog::state ReadOnlyLog::options ReadOnlyLog::refreshing ReadOnlyLog::adopt
    TransactionCoordinator::verify TransactionCoordinator::describe TransactionCoordinator::list
    TransactionCoordinator::summarize TransactionRecovery::inspect TransactionRecovery::add_obstacle
    OffsetStore::start_verification OffsetStore::offsets OffsetStore::stable_offsets
    OffsetStore::groups OffsetStore::stored_groups Consumer::open Consumer::poll Consumer::seek
    OffsetStore::group_type OffsetStore::other_groups OffsetStore::consumer_groups
    coordinator_partition Consumer::prefetch Consumer::rewind Consumer::when broker_preset
    Producer::begin_with application_preset

    PartitionInspector::open BatchScanner::open BatchScanner::next BatchScanner::skip_invalid
    find_partition list_partitions list_partition_files identify_file find_absent_partitions
    verify_partition verify_file verify_meta_properties plan_repair view_with_journal
    read_offset_index_file read_time_index_file read_txn_index_file read_snapshot_file
    read_transaction_log list_recorded_losses with_journal_cache SegmentRepair::open

    Log::load_remote list_remote_logs read_remote_manifest verify_remote_log read_manifest_copy
    read_remote_heartbeat bucket_ownership bucket_history find_bucket_contradiction

    compare_revisions next_revision encode_revisions decode_revisions is_stored_setting
    keeps_more_records keeping_records_of read_log_settings log_settings

    apply_config validate visible_records decode_internal_record relabel_batch to_string
    parse_partition_name exceeds_decode_limit LatencyHistogram::bucket_end_ns)");
}

bool is_word_character(char character) {
  return std::isalnum(static_cast<unsigned char>(character)) != 0 || character == '_';
}

/// The function that a declaration introduces. Empty for const functions, constructors,
/// destructors, operators and everything else.
std::string function_in(const std::string& declaration, const std::string& scope) {
  int angles = 0;
  std::size_t open = 0;
  for (; open < declaration.size() && (declaration[open] != '(' || angles > 0); ++open) {
    if (declaration[open] == '=' && angles == 0) return {};
    angles +=
        static_cast<int>(declaration[open] == '<') - static_cast<int>(declaration[open] == '>');
  }
  const Names words = names_in(declaration.substr(0, open));
  if (open == declaration.size() || words.contains("friend")) return {};
  if (declaration.find("const", declaration.rfind(')')) != std::string::npos) return {};
  std::size_t begin = open;
  while (begin > 0 && is_word_character(declaration[begin - 1]))
    --begin;
  const std::string name = declaration.substr(begin, open - begin);
  if (name.empty() || name == scope) return {};
  return scope.empty() ? name : scope + "::" + name;
}

/// The class that a brace after `head` opens, "" for a namespace, and "-" for other braces.
std::string scope_after(const std::string& head) {
  std::istringstream words(head);
  std::string name = "-";
  for (std::string word; words >> word && word != "enum";) {
    if (word == "namespace") return "";
    if (word == "class" || word == "struct") words >> name;
  }
  return name;
}

/// The functions of a header that are not const.
Names functions_in(std::istream& header) {
  std::string code;
  for (std::string line; std::getline(header, line);) {
    if (!line.starts_with('#')) code += line.substr(0, line.find("//")) + ' ';
  }
  Names functions;
  std::vector<std::string> scopes{""};
  std::string declaration;
  int parentheses = 0;
  for (const char character : code) {
    parentheses += static_cast<int>(character == '(') - static_cast<int>(character == ')');
    if (parentheses > 0 || !std::string_view(";{}").contains(character)) {
      declaration += character;
      continue;
    }
    if (scopes.back() != "-") functions.insert(function_in(declaration, scopes.back()));
    if (character == '{') scopes.push_back(scopes.back() == "-" ? "-" : scope_after(declaration));
    if (character == '}') scopes.pop_back();
    declaration.clear();
  }
  functions.erase("");
  return functions;
}

/// The C API only wraps these. The headers of `storage` define formats and the I/O interface.
Names public_functions() {
  Names functions;
  for (const char* folder : {"/txn/include/oncelog", "/recovery/include/oncelog"}) {
    for (const auto& entry :
         std::filesystem::directory_iterator(std::string(ONCELOG_SOURCE_DIR) + folder)) {
      std::ifstream header(entry.path());
      if (entry.path().filename() != "c.h") functions.merge(functions_in(header));
    }
  }
  return functions;
}

TEST(ApiCoverage, FindsTheFunctionsOfAHeaderThatAreNotConst) {
  std::istringstream header(R"(
    namespace oncelog {
    struct Options { std::function<void(int)> listener = nullptr; int size = limit(1); };
    class Thing {
     public:
      explicit Thing(int size);  // not change()
      Result<int> grow(const Options& options = {});
      int size() const { return compute(); }
    };
    Status erase_all(const std::string& path);
    })");

  EXPECT_EQ(functions_in(header), (Names{"Thing::grow", "erase_all"}));
}

TEST(ApiCoverage, ListsEveryPublicFunctionAsChangingOrReadOnly) {
  Names listed = changing_functions();
  listed.merge(repairing_functions());
  listed.merge(tiering_functions());
  listed.merge(cluster_functions());
  listed.merge(single_node_functions());
  listed.merge(combining_functions());
  listed.merge(read_only_functions());

  for (const std::string& function : public_functions())
    EXPECT_EQ(listed.erase(function), 1U) << function << " is not listed";
  EXPECT_EQ(listed, Names()) << "these are no longer declared";
}

/// Crash states take most of the time of a seed, so more seeds without them find a rare call
/// sooner.
Names never_called(Names missing, Workloads workload) {
  for (std::uint64_t seed = 1; seed <= 1000 && !missing.empty(); ++seed) {
    const RunResult result =
        run_seed({.seed = seed, .workloads = workload, .crash_point_percent = 0});
    for (const auto& call : result.tally.calls)
      missing.erase(std::string(call.first));
  }
  return missing;
}

TEST(ApiCoverage, TheStoreWorkloadCallsEveryFunctionThatChangesStoredState) {
  Names functions = changing_functions();
  // These are const, so no header lists them.
  functions.merge(names_in("Backend::delete_consumed Backend::append_atomically"));

  EXPECT_EQ(never_called(functions, Workloads::kStore), Names());
}

TEST(ApiCoverage, TheStoreWorkloadChecksConditionsSelectionsAndUserData) {
  const Names checked = names_in(
      "AppendOptions::expected_offset ErrorCode::kOffsetConflict Log::read RecordReadOptions "
      "LogOptions::user_data");

  EXPECT_EQ(never_called(checked, Workloads::kStore), Names());
}

TEST(ApiCoverage, TheCorruptionWorkloadCallsEveryFunctionThatRepairsSegments) {
  EXPECT_EQ(never_called(repairing_functions(), Workloads::kCorruption), Names());
}

TEST(ApiCoverage, TheTieredWorkloadCallsEveryFunctionThatChangesABucket) {
  EXPECT_EQ(never_called(tiering_functions(), Workloads::kTiered), Names());
}

}  // namespace
}  // namespace oncelog::torture
