// Starts the peers of the many-log workload.
#include "tools/bench/peers/group_peers.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <utility>
#include <vector>

#include "tools/bench/peers/baseline.h"
#include "tools/bench/peers/peer_engines.h"
#include "tools/bench/workloads/cache_evictor.h"
#include "tools/bench/workloads/value_lines.h"
#include "tools/common/io_files.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

constexpr const char* kRaftEngineProgram = "oncelog-raft-engine";
/// The peers have no automatic size. This one is RocksDB's default for a memtable.
constexpr std::int64_t kPeerJournalMib = 64;

/// The size of a peer's journal, memtables or files.
std::int64_t peer_journal_mib(const ManyLogsWork& work) {
  return work.journal_mib > 0 ? work.journal_mib : kPeerJournalMib;
}

/// 0 leaves it to the peer, whose own warm-up is at most two journals.
std::int64_t peer_warm_up_mib(const ManyLogsWork& work) {
  if (work.warm_up_mib > 0 || work.cache_mib == 0) return work.warm_up_mib;
  return std::max(work.cache_warm_up_mib(), 2 * peer_journal_mib(work));
}

std::vector<std::string> with_warm_up(std::vector<std::string> words, const ManyLogsWork& work) {
  if (const std::int64_t mib = peer_warm_up_mib(work); mib > 0)
    words.insert(words.end(), {"--warm-up-mib", std::to_string(mib)});
  return words;
}

/// Adds the options that the engines have and the limit does not.
std::vector<std::string> with_engine_options(std::vector<std::string> words,
                                             const ManyLogsWork& work) {
  if (work.cold_read) words.insert(words.end(), {"--cold-read", std::to_string(work.cold_logs())});
  return with_warm_up(std::move(words), work);
}

Result<RunFigures> run_group_peer(std::string_view program, std::vector<std::string> words,
                                  const std::string& parent, const ManyLogsWork& work) {
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory own, TemporaryDirectory::make_in(parent, "peer"));
  ONCELOG_TRY(sync_file_system(own.path()));
  words.insert(words.end(),
               {"--dir", own.path(), "--logs", std::to_string(work.logs), "--group",
                std::to_string(work.in_flight), "--bytes", std::to_string(work.batch_bytes()),
                "--journal-mib", std::to_string(peer_journal_mib(work)), "--ms",
                std::to_string(work.run_ms)});
  const CacheEvictor evictor(own.path(), work.cache_mib << 20);
  ONCELOG_TRY_ASSIGN(const Json output, run_program(program, words));
  const RunFigures figures = figures_in(output);
  if (figures.per_second > 0) return figures;
  return make_error(ErrorCode::kIo, text("the output of {} has no positive per_second", program));
}

bool is_executable_file(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored) && ::access(path.c_str(), X_OK) == 0;
}

}  // namespace

Result<RunFigures> run_journal_limit(const std::string& parent, const ManyLogsWork& work) {
  return run_group_peer(kBaselineProgram, {"journal-limit", "--rate", std::to_string(work.rate)},
                        parent, work);
}

Result<RunFigures> run_two_copy(const std::string& parent, const ManyLogsWork& work) {
  return run_group_peer(kBaselineProgram, with_warm_up({"two-copy"}, work), parent, work);
}

Result<RunFigures> run_rocksdb_groups(const std::string& parent, const ManyLogsWork& work) {
  ONCELOG_TRY(check_peer(kRocksDb));
  return run_group_peer(kPeersProgram, with_engine_options({"rocksdb-groups"}, work), parent, work);
}

Result<RunFigures> run_raft_engine(const std::string& program, const std::string& parent,
                                   const ManyLogsWork& work) {
  // Prefill enough files for a run at the disk's limit, with a margin.
  ManyLogsWork probe = work;
  probe.run_ms = std::min<std::int64_t>(work.run_ms, 100);
  ONCELOG_TRY_ASSIGN(const RunFigures limit, run_journal_limit(parent, probe));
  const double run_bytes =
      limit.per_second * static_cast<double>(work.batch_bytes() * work.run_ms) / 1000;
  const std::int64_t prefill_mib = (static_cast<std::int64_t>(run_bytes * 1.25) >> 20) +
                                   peer_warm_up_mib(work) + 2 * peer_journal_mib(work);
  ONCELOG_TRY_ASSIGN(const TemporaryDirectory input, TemporaryDirectory::make_in(parent, "input"));
  const std::string values = input.path() + "/values";
  ONCELOG_TRY(save_value_lines(values, work.batch_bytes()));
  return run_group_peer(
      program,
      with_engine_options({"--values", values, "--prefill-mib", std::to_string(prefill_mib)}, work),
      parent, work);
}

Result<std::string> find_raft_engine(const std::string& given) {
  std::vector<std::string> candidates{given};
  if (given.empty()) {
    candidates = {program_beside(kRaftEngineProgram)};
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the program does not modify its environment here
    const char* const search_path = std::getenv("PATH");
    std::istringstream directories(search_path == nullptr ? "" : search_path);
    for (std::string directory; std::getline(directories, directory, ':');)
      candidates.push_back(text("{}/{}", directory, kRaftEngineProgram));
  }
  const auto found = std::find_if(candidates.begin(), candidates.end(), is_executable_file);
  if (found != candidates.end()) return std::filesystem::absolute(*found).string();
  if (!given.empty())
    return make_error(ErrorCode::kInvalidArgument, "--raft-engine: not an executable file")
        .at(given);
  return make_error(ErrorCode::kUnsupported,
                    text("raft-engine is skipped: {} was not found; build bench/raft-engine with "
                         "cargo, and put it in PATH or pass --raft-engine",
                         kRaftEngineProgram));
}

}  // namespace oncelog::tools::bench
