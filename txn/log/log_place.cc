// Full, failed and exchanged directories, as a log meets them.
#include <optional>
#include <utility>

#include "txn/append/append_path.h"
#include "txn/log/log_core.h"

namespace oncelog {

bool LogCore::refuse_on_full_disk(AppendOp& op) const {
  const bool is_needed = op.options.origin == AppendOrigin::kCoordinator;
  if (is_needed || !env_.root->reserve().is_full()) return false;
  op.answer(
      make_error(ErrorCode::kDiskFull, "the disk is full: appends are taken when it has space")
          .at(env_.root->path()));
  return true;
}

void LogCore::write_markers(IoRequest request, const Shard::IoDone& done) {
  const std::shared_ptr<LogCore> self = shared_from_this();
  const auto again = [this, file = request.file, position = request.position,
                      done](std::vector<Buffer> buffers) {
    IoRequest same;
    same.file = file;
    same.position = position;
    same.buffers = std::move(buffers);
    write_markers(std::move(same), done);
  };
  env_.shard->submit(std::move(request), self, [this, self, again, done](IoCompletion&& ended) {
    if (ended.status.ok() || ended.status.error().code != ErrorCode::kDiskFull) {
      done(std::move(ended));
      return;
    }
    const auto failed = std::make_shared<IoCompletion>(std::move(ended));
    const auto has_space = std::make_shared<bool>(false);
    env_.shard->background(
        [root = env_.root, has_space] { *has_space = root->reserve().give(Reserve::Use::kLog); },
        [self, again, done, failed, has_space] {
          if (*has_space) {
            again(std::move(failed->buffers));
          } else {
            done(std::move(*failed));
          }
        });
  });
}

void LogCore::on_space_changed() {
  if (state_ == State::kOpen) writer_->set_options(writer_options());
  const bool is_full = env_.root->reserve().is_full();
  if (state_ == State::kFull && !is_full) recover_from_full();
}

void LogCore::fail(const Error& why) {
  if (state_ != State::kOpen && state_ != State::kFull) return;
  writer_->abandon(why);
  on_writer_failed(why);
}

void LogCore::hand_over(const LogDestination& move, const Done& done) {
  if (const Status open = check_open(); !open.ok()) {
    done(open);
    return;
  }
  if (read_only_) {
    done(make_error(ErrorCode::kDamaged, "the log is open read-only").at(directory()));
    return;
  }
  const auto again = [this, self = shared_from_this(), move, done] { hand_over(move, done); };
  if (state_ != State::kOpen) {
    defer(again);
    return;
  }
  state_ = State::kReloading;
  writer_->request_sync();
  writer_->pump();
  when_idle([this, move, done, again] {
    if (state_ != State::kReloading) {
      done(state_ == State::kFailed ? Status(failure_) : check_open());
    } else if (writer_->failed()) {  // the disk got full: first back to the acknowledged end
      defer(again);
    } else {
      hand_over_idle(move, done);
    }
  });
}

void LogCore::hand_over_idle(const LogDestination& move, const Done& done) {
  const auto last = std::make_shared<const FinalFiles>(final_files());
  RootFacts here;
  here.recovery_point = checkpoints_.recovery_point();
  here.log_start = log_start_;
  RootFacts there = here;
  there.recovery_point = last->end;
  const RecoverOptions options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  const auto next = std::make_shared<NextPlace>();
  next->root = move.root;
  next->path = move.directory;
  next_place_ = next;
  checkpoints_.drop_seals();  // `place` saves what they would have saved
  const auto placed = std::make_shared<std::optional<LogDestination::Placed>>();
  reload(
      [&files = *env_.files, from = directory(), place = move.place, segments = list_, last, here,
       there, options, next, placed]() -> Result<LoadedLog> {
        if (!*placed) *placed = place(*last, *segments);  // once, if loading has to be tried again
        const Status& status = (*placed)->status;
        next->is_taken = status.ok();
        if (next->is_taken) return load_again(files, next->path, there, options);
        if (!(*placed)->stays) return make_error(ErrorCode::kIo, status.error().message).at(from);
        return load_again(files, from, here, options);
      },
      writer_->marks().accepted_end(),
      [placed, done](const Status& loaded) {
        // Without a try `loaded` says why.
        const bool has_moved = !*placed || (*placed)->status.ok();
        done(has_moved ? loaded : (*placed)->status);
      });
}

void LogCore::arrive() {
  const std::shared_ptr<NextPlace> next = std::exchange(next_place_, nullptr);
  if (next == nullptr || !next->is_taken) return;
  env_.root = next->root;
  metadata_.set_directory(next->path);
}

}  // namespace oncelog
