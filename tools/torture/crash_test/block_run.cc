// Records the writes and flushes of a real file system. One recording yields many crash states.
#include <sys/stat.h>

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "tools/common/text.h"
#include "tools/torture/crash_test/background_writeback.h"
#include "tools/torture/crash_test/methods.h"
#include "tools/torture/disk/folder.h"
#include "tools/torture/disk/recording.h"
#include "tools/torture/disk/rig.h"
#include "tools/torture/disk/sandbox.h"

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
  BlockRun(Session& session, disk::Rig& rig)
      : session_(session), options_(session.options()), rig_(rig) {}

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
      for (const disk::Cut& cut : draw_cuts(recorded, is_quiet)) {
        if (!session_.is_over()) ONCELOG_TRY(check_cut(recorded, cut));
      }
    }
    return {};
  }

 private:
  Result<RecordedOutput> record(bool is_quiet) {
    ONCELOG_TRY_ASSIGN(disk::Mounted live,
                       rig_.mount_new(options_.file_system, rig_.state_directory(),
                                      static_cast<std::uint64_t>(options_.disk_mib) << 20U));
    ONCELOG_TRY(session_.prepare_work());
    disk::Folder root(live.directory());
    root.sync_all();
    ONCELOG_TRY(root.status());
    ONCELOG_TRY_ASSIGN(const OutputFile out, OutputFile::make());
    ONCELOG_TRY(rig_.control().record_with_output(out.descriptor()));
    const Deadline expired = deadline_after_first_line(session_.workload_seconds(), out);
    const auto deadline = [&] {
      if (!is_quiet) write_back_randomly(session_.work(), live.directory(), session_.random());
      return expired();
    };
    ONCELOG_TRY(session_.run_workload(out, deadline, [&] { return rig_.control().stop(); }));
    ONCELOG_TRY(live.unmount());
    ONCELOG_TRY_ASSIGN(const disk::LogOutline outline, rig_.control().outline(disk::Which::kLive));
    return RecordedOutput(outline, out.read());
  }

  /// The first state has all lines and no unflushed write, which reveals most missing syncs.
  std::vector<disk::Cut> draw_cuts(const RecordedOutput& recorded, bool is_quiet) {
    std::vector<disk::Cut> cuts{{recorded.entries(), disk::CutMode::kDrop}};
    const std::uint64_t left = options_.states - session_.result().states;
    const std::size_t count = std::min<std::uint64_t>(
        {kStatesPerRecording, 3 * recorded.entries(), is_quiet ? left / 2 : left});
    while (cuts.size() < count) {
      const std::ptrdiff_t begin = std::ssize(cuts);
      for (std::size_t i = 0; i < kStatesPerPass && cuts.size() < count; ++i) {
        cuts.push_back(
            disk::draw_cut(recorded.entries(), recorded.flushes, session_.random(), false));
      }
      std::ranges::sort(cuts.begin() + begin, cuts.end(), {}, &disk::Cut::at);
    }
    return cuts;
  }

  /// File systems rely on atomic 4 KiB writes for their superblocks.
  Result<disk::Mounted> mount(disk::Cut cut) const {
    Result<disk::Mounted> mounted = rig_.mount_crashed(options_.file_system, cut);
    if (mounted.ok()) return mounted;
    cut.sector_bytes = disk::kSectorBytesMax;
    return rig_.mount_crashed(options_.file_system, cut);
  }

  Status check_cut(const RecordedOutput& recorded, const disk::Cut& cut) {
    const std::string_view lines = recorded.lines_at(cut.at);
    {
      ONCELOG_TRY_ASSIGN(disk::Mounted state, mount(cut));
      ONCELOG_TRY_ASSIGN(const Verdict verdict, session_.check(lines));
      session_.count_state(verdict, lines,
                           tools::text("power loss ({}) at event {} of {}", to_string(cut.mode),
                                       cut.at, recorded.entries()));
      ONCELOG_TRY(state.unmount());
    }
    if (!session_.result().failure) return {};
    ONCELOG_TRY_ASSIGN(const disk::Mounted before_check, mount(cut));
    ONCELOG_TRY(copy_directory(session_.work(), session_.kept_state()));
    return session_.keep(lines);
  }

  Session& session_;
  const TestOptions& options_;
  disk::Rig& rig_;
};

}  // namespace

std::optional<std::string> why_no_block_recorder(disk::FileSystemKind kind) {
  const std::optional<std::string> why = disk::why_no_disks();
  return why ? why : disk::why_unavailable(kind);
}

Status test_blocks(Session& session) {
  ONCELOG_TRY_ASSIGN(const disk::ScratchDirectory scratch, disk::ScratchDirectory::make());
  ONCELOG_TRY_ASSIGN(const auto rig, disk::Rig::make(scratch.path()));
  ::chmod(scratch.path().c_str(), 0711);                // a command may switch to another user
  session.move_work(rig->state_directory() + "/work");  // the root directory has lost+found
  return BlockRun(session, *rig).run();
}

}  // namespace oncelog::crash_test
