// Records the writes and flushes of a real file system. One recording yields many crash states.
#include <sys/stat.h>

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "tools/common/text.h"
#include "tools/torture/crash_test/background_writeback.h"
#include "tools/torture/crash_test/methods.h"
#include "tools/torture/disk/devices.h"
#include "tools/torture/disk/folder.h"
#include "tools/torture/disk/power_loss.h"
#include "tools/torture/disk/test_bed.h"

namespace oncelog::crash_test {
namespace {

namespace disk = torture::disk;

constexpr std::size_t kStatesPerRecording = 200;
constexpr std::size_t kStatesPerPass = 20;  // sorted, because the recorder rewinds slowly

/// A block log, and the workload's output at each position in it.
struct RecordedOutput {
  RecordedOutput(const disk::LogOutline& outline, std::string all) : output(std::move(all)) {
    std::size_t bytes = 0;
    for (const disk::LogOutline::Entry& entry : outline.entries) {
      if (entry.kind == disk::BlockLog::Entry::Kind::kFlush) flushes.push_back(printed.size());
      if (entry.kind == disk::BlockLog::Entry::Kind::kWrite) written_bytes += entry.bytes;
      if (!entry.mark.empty()) std::memcpy(&bytes, entry.mark.data(), sizeof bytes);
      printed.push_back(bytes);
    }
    printed.push_back(bytes);
  }
  std::size_t entries() const { return printed.size() - 1; }
  std::string_view lines_at(std::size_t at) const {
    return complete_lines(std::string_view(output).substr(0, printed[at]));
  }

  std::string output;
  std::size_t written_bytes = 0;
  std::vector<std::size_t> flushes;
  std::vector<std::size_t> printed;  // bytes, before the disk received the entry of that index
};

class BlockRun {
 public:
  BlockRun(Session& session, disk::TestBed& bed)
      : session_(session), options_(session.options()), bed_(bed) {}

  /// A quiet file system writes only what the program syncs, so every other one is disturbed.
  Status run() {
    for (bool is_quiet = true; !session_.is_over(); is_quiet = !is_quiet) {
      ONCELOG_TRY_ASSIGN(const RecordedOutput recorded, record(is_quiet));
      ONCELOG_TRY(session_.require_changes());
      if (recorded.written_bytes >= disk::kRecordedBytesMax) {
        return make_error(ErrorCode::kInvalidArgument,
                          tools::text("the recording exceeds {} MiB; shorten the workload or lower "
                                      "--workload-seconds",
                                      disk::kRecordedBytesMax >> 20U));
      }
      for (const disk::PowerLoss& loss : draw_power_losses(recorded, is_quiet)) {
        if (!session_.is_over()) ONCELOG_TRY(check_power_loss(recorded, loss));
      }
    }
    return {};
  }

 private:
  Result<RecordedOutput> record(bool is_quiet) {
    ONCELOG_TRY_ASSIGN(disk::Mounted live,
                       bed_.mount_new(options_.file_system, bed_.state_directory(),
                                      static_cast<std::uint64_t>(options_.disk_mib) << 20U));
    ONCELOG_TRY(session_.prepare_work());
    disk::Folder root(live.directory());
    root.sync_all();
    ONCELOG_TRY(root.status());
    ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
    ONCELOG_TRY(bed_.control().record_with_output(out.descriptor()));
    const Deadline expired = deadline_after_first_line(session_.workload_seconds(), out);
    const auto deadline = [&] {
      if (!is_quiet) write_back_randomly(session_.work(), live.directory(), session_.random());
      return expired();
    };
    ONCELOG_TRY(session_.run_workload(out, deadline, [&] { return bed_.control().stop(); }));
    ONCELOG_TRY(live.unmount());
    ONCELOG_TRY_ASSIGN(const disk::LogOutline outline, bed_.control().outline(disk::Which::kLive));
    return RecordedOutput(outline, out.read());
  }

  /// The first state has all lines and no unflushed write, which reveals most missing syncs.
  std::vector<disk::PowerLoss> draw_power_losses(const RecordedOutput& recorded, bool is_quiet) {
    std::vector<disk::PowerLoss> losses{{recorded.entries(), disk::PowerLossMode::kDrop}};
    const std::uint64_t left = options_.states - session_.result().states;
    const std::size_t count = std::min<std::uint64_t>(
        {kStatesPerRecording, 3 * recorded.entries(), is_quiet ? left / 2 : left});
    while (losses.size() < count) {
      const std::ptrdiff_t begin = std::ssize(losses);
      for (std::size_t i = 0; i < kStatesPerPass && losses.size() < count; ++i) {
        losses.push_back(
            disk::draw_power_loss(recorded.entries(), recorded.flushes, session_.random(), false));
      }
      std::ranges::sort(losses.begin() + begin, losses.end(), {}, &disk::PowerLoss::at);
    }
    return losses;
  }

  /// File systems rely on atomic 4 KiB writes for their superblocks.
  Result<disk::Mounted> mount(disk::PowerLoss loss) const {
    Result<disk::Mounted> mounted = bed_.mount_crashed(options_.file_system, loss);
    if (mounted.ok()) return mounted;
    loss.sector_bytes = disk::kSectorBytesMax;
    return bed_.mount_crashed(options_.file_system, loss);
  }

  Status check_power_loss(const RecordedOutput& recorded, const disk::PowerLoss& loss) {
    const std::string_view lines = recorded.lines_at(loss.at);
    {
      ONCELOG_TRY_ASSIGN(disk::Mounted state, mount(loss));
      session_.probe_states().offer(session_.work(), lines);
      ONCELOG_TRY_ASSIGN(const Verdict verdict, session_.check(lines));
      session_.count_state(verdict, lines,
                           tools::text("power loss ({}) at event {} of {}", to_string(loss.mode),
                                       loss.at, recorded.entries()));
      ONCELOG_TRY(state.unmount());
    }
    if (!session_.has_failed()) return {};
    ONCELOG_TRY_ASSIGN(const disk::Mounted before_check, mount(loss));
    ONCELOG_TRY(copy_directory(session_.work(), session_.kept_state()));
    return session_.keep(lines);
  }

  Session& session_;
  const TestOptions& options_;
  disk::TestBed& bed_;
};

}  // namespace

std::optional<std::string> why_no_block_recorder(disk::FileSystemKind kind) {
  const std::optional<std::string> why = disk::why_no_disks();
  return why ? why : disk::why_unavailable(kind);
}

Status test_blocks(Session& session) {
  ONCELOG_TRY_ASSIGN(const disk::ScratchDirectory scratch, disk::ScratchDirectory::make());
  ONCELOG_TRY_ASSIGN(const auto bed, disk::TestBed::make(scratch.path()));
  ::chmod(scratch.path().c_str(), 0711);  // a command may switch to another user
  std::string own_work = session.work();
  session.move_work(bed->state_directory() + "/work");  // the root directory has lost+found
  Status status = BlockRun(session, *bed).run();
  session.move_work(std::move(own_work));
  return status;
}

}  // namespace oncelog::crash_test
