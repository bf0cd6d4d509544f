// The writing process: a workload, and a thread that has parts of its files written back early.
#include "tools/torture/disk/writer.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"
#include "storage/sim/random.h"
#include "tools/common/child_process.h"
#include "tools/common/interrupt.h"
#include "tools/torture/disk/txn_rounds.h"
#include "tools/torture/disk/workload_settings.h"
#include "tools/torture/harness/processes.h"
#include "tools/torture/load/workload.h"

namespace oncelog::torture::disk {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kViolationTag = "complaint: ";

class MarkSink final : public EventSink {
 public:
  explicit MarkSink(DiskClient client) : client_(std::move(client)) {}
  void record(const Event& event) override { put(encode(event)); }
  void record(const TxnEvent& event) { put(to_string(event)); }
  void report_violation(const std::string& what) { put(std::string(kViolationTag) + what); }

 private:
  void put(const std::string& line) { put(std::as_bytes(std::span(line))); }
  /// Without its marks the model would be incomplete.
  void put(std::span<const std::byte> bytes) {
    if (!client_.mark(Which::kLive, bytes).ok()) ::_exit(3);
  }
  DiskClient client_;
};

/// Starts the writeback of random files, so that the unsynced data on the disk is not only the
/// newest.
class RandomWriteback {
 public:
  RandomWriteback(const std::vector<std::string>& directories, std::uint64_t seed)
      : thread_([this, directories, seed] { run(directories, seed); }) {}
  RandomWriteback(const RandomWriteback&) = delete;
  RandomWriteback& operator=(const RandomWriteback&) = delete;
  ~RandomWriteback() {
    end_ = true;
    thread_.join();
  }

 private:
  void run(const std::vector<std::string>& directories, std::uint64_t seed) {
    sim::Random random(seed);
    while (!end_) {
      std::this_thread::sleep_for(std::chrono::microseconds(500 + random.below(6000)));
      std::vector<std::string> files;
      for (const std::string& directory : directories) {
        std::error_code error;
        for (fs::recursive_directory_iterator it(directory, error), last; !error && it != last;
             it.increment(error))
          files.push_back(it->path().string());
      }
      if (files.empty()) continue;
      const UniqueFd file(
          ::open(files[random.below(files.size())].c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
      if (file.valid()) ::sync_file_range(file.get(), 0, 0, SYNC_FILE_RANGE_WRITE);
    }
  }
  std::atomic<bool> end_{false};
  std::thread thread_;
};

void write_txns(const std::string& directory, std::uint64_t seed, MarkSink& sink) {
  const RandomWriteback writeback({directory}, seed);
  const auto notify = [&sink](const TxnEvent& event) { sink.record(event); };
  for (const std::string& what : write_transactions(directory, seed, notify))
    sink.report_violation(what);
}

Status write_all(const std::string& directory, std::uint64_t seed, MarkSink& sink) {
  const Swarm swarm = draw_disk_swarm(seed, directory);
  const RandomWriteback writeback(swarm.data_dirs, seed);
  Workload workload(swarm, sink, {});
  sim::Random random(seed + 1);
  const std::size_t operations = operations_of(seed);
  for (std::size_t i = 0; i < operations; ++i) {
    if (!workload.is_open()) {
      ONCELOG_TRY_ASSIGN(auto io, small_io(IoBackend::kAutomatic));
      ONCELOG_TRY(workload.open(std::move(io)));
      workload.begin();
    }
    workload.perform(draw_operation(swarm.weights, random.next()));
    for (const Violation& violation : workload.take_violations())
      sink.report_violation(std::string(to_string(violation.invariant)) + ": " + violation.what);
  }
  // Most writers exit without closing the store.
  if (random.percent(30)) workload.close();
  return {};
}

[[noreturn]] void run_writer_process(DiskClient marks, const std::string& directory,
                                     std::uint64_t seed) {
  tools::end_on_signals();
  MarkSink sink(std::move(marks));
  if (has_transactions(seed)) {
    write_txns(directory, seed, sink);
    ::_exit(0);
  }
  const Status written = write_all(directory, seed, sink);
  if (!written.ok()) sink.report_violation(to_string(written.error()));
  ::_exit(0);
}

}  // namespace

Mark read_mark(std::span<const std::byte> bytes) {
  Mark mark;
  mark.event = torture::decode(bytes);
  if (mark.event) return mark;
  for (const std::byte one : bytes)
    mark.violation += static_cast<char>(one);
  mark.txn_event = txn_event_of(mark.violation);
  if (mark.violation.starts_with(kViolationTag)) mark.violation.erase(0, kViolationTag.size());
  return mark;
}

Status run_writer(Disks& disks, const std::string& directory, std::uint64_t seed) {
  const auto body = [&]() -> int {
    run_writer_process(disks.take_mark_channel(), directory, seed);
  };
  ONCELOG_TRY_ASSIGN(const pid_t child,
                     tools::start_child(tools::ChildLifetime::kDiesWithParent, body));
  int status = 0;
  while (::waitpid(child, &status, 0) < 0) {
    if (errno != EINTR) return os_error(errno, "cannot wait for a process", {});
    if (tools::stop_wanted()) ::kill(child, SIGKILL);
  }
  const ExitStatus exit = ExitStatus::from_waitpid(status);
  if (exit.ok()) return {};
  return make_error(ErrorCode::kIo, "the writing process " + exit.describe());
}

}  // namespace oncelog::torture::disk
