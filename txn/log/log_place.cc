// Full, failed and exchanged directories, as a log meets them.
#include "txn/log/log_place.h"

#include <optional>
#include <utility>

#include "txn/append/append_path.h"
#include "txn/log/log_insight.h"

namespace oncelog {

bool LogPlace::refuse_on_full_disk(const LogCore& log, AppendOp& op) {
  const bool is_needed = op.options.origin == AppendOrigin::kCoordinator;
  if (is_needed || !log.env_.root->reserve().is_full()) return false;
  op.answer(
      make_error(ErrorCode::kDiskFull, "the disk is full: appends are taken when it has space")
          .at(log.env_.root->path()));
  return true;
}

void LogPlace::write_markers(LogCore& log, IoRequest request, const Shard::IoDone& done) {
  const std::shared_ptr<LogCore> self = log.shared_from_this();
  const auto again = [&log, file = request.file, position = request.position,
                      done](std::vector<Buffer> buffers) {
    IoRequest same;
    same.file = file;
    same.position = position;
    same.buffers = std::move(buffers);
    write_markers(log, std::move(same), done);
  };
  log.env_.shard->submit(std::move(request), self, [&log, self, again, done](IoCompletion&& ended) {
    if (ended.status.ok() || ended.status.error().code != ErrorCode::kDiskFull) {
      done(std::move(ended));
      return;
    }
    const auto failed = std::make_shared<IoCompletion>(std::move(ended));
    const auto has_space = std::make_shared<bool>(false);
    log.env_.shard->background(
        [root = log.env_.root, has_space] {
          *has_space = root->reserve().give(Reserve::Use::kLog);
        },
        [self, again, done, failed, has_space] {
          if (*has_space) {
            again(std::move(failed->buffers));
          } else {
            done(std::move(*failed));
          }
        });
  });
}

void LogPlace::on_space_changed(LogCore& log) {
  if (log.state_ == State::kOpen) log.writer_->set_options(log.writer_options());
  const bool is_full = log.env_.root->reserve().is_full();
  if (log.state_ == State::kFull && !is_full) log.recover_from_full();
}

void LogPlace::fail(LogCore& log, const Error& why) {
  if (log.state_ != State::kOpen && log.state_ != State::kFull) return;
  log.writer_->abandon(why);
  log.on_writer_failed(why);
}

void LogPlace::hand_over(LogCore& log, const Move& move, const Done& done) {
  if (const Status open = log.check_open(); !open.ok()) {
    done(open);
    return;
  }
  if (log.read_only_) {
    done(make_error(ErrorCode::kDamaged, "the log is open read-only").at(log.directory()));
    return;
  }
  const auto again = [&log, self = log.shared_from_this(), move, done] {
    hand_over(log, move, done);
  };
  if (log.state_ != State::kOpen) {
    log.defer(again);
    return;
  }
  log.state_ = State::kReloading;
  log.writer_->request_sync();
  log.writer_->pump();
  log.when_idle([&log, move, done, again] {
    if (log.state_ != State::kReloading) {
      done(log.state_ == State::kFailed ? Status(log.failure_) : log.check_open());
    } else if (log.writer_->failed()) {  // the disk got full: first back to the acknowledged end
      log.defer(again);
    } else {
      hand_over_idle(log, move, done);
    }
  });
}

void LogPlace::hand_over_idle(LogCore& log, const Move& move, const Done& done) {
  const auto last = std::make_shared<const FinalFiles>(LogInsight::final_files(log));
  RootFacts here;
  here.recovery_point = log.checkpoints_.recovery_point();
  here.log_start = log.log_start_;
  RootFacts there = here;
  there.recovery_point = last->end;
  const RecoverOptions options = reload_options_of(log.options_, log.env_.clock->wall_ms());
  const auto next = std::make_shared<LogDirectory::Next>();
  next->root = move.root;
  next->path = move.directory;
  log.directory_.next = next;
  log.checkpoints_.drop_seals();  // `place` saves what they would have saved
  const auto placed = std::make_shared<std::optional<Placed>>();
  log.reload(
      [&files = *log.env_.files, from = log.directory(), place = move.place, segments = log.list_,
       last, here, there, options, next, placed]() -> Result<LoadedLog> {
        if (!*placed) *placed = place(*last, *segments);  // once, if loading has to be tried again
        const Status& status = (*placed)->status;
        next->is_taken = status.ok();
        if (next->is_taken) return load_again(files, next->path, there, options);
        if (!(*placed)->stays) return make_error(ErrorCode::kIo, status.error().message).at(from);
        return load_again(files, from, here, options);
      },
      log.writer_->marks().accepted_end(),
      [placed, done](const Status& loaded) {
        // Without a try `loaded` says why.
        const bool has_moved = !*placed || (*placed)->status.ok();
        done(has_moved ? loaded : (*placed)->status);
      });
}

void LogPlace::arrive(LogCore& log) {
  const std::shared_ptr<LogDirectory::Next> next = std::exchange(log.directory_.next, nullptr);
  if (next == nullptr || !next->is_taken) return;
  log.env_.root = next->root;
  log.directory_.change(next->path);
}

}  // namespace oncelog
