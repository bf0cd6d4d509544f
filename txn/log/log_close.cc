// Closing a log: drain, sync, save everything, close the file.
#include <memory>
#include <utility>

#include "txn/log/log_core.h"

namespace oncelog {

Status LogCore::close_and_wait() {
  Status closed;
  ONCELOG_TRY(shard().run_blocking([&](Shard::Waiter& waiter) {
    close([&](const Status& status) {
      closed = status;
      waiter.finish();
    });
  }));
  // No completion runs after this call has returned.
  const Status drained = shard().drain_callbacks();
  return closed.ok() ? drained : closed;
}

void LogCore::close(Done done) {
  if (closing_) {
    closers_.push_back(std::move(done));
    return;
  }
  if (state_ == State::kClosed) {
    done({});
    return;
  }
  if (state_ == State::kReloading) {
    deferred_.emplace_back([this, done = std::move(done)] { close(done); });
    return;
  }
  closing_ = true;
  if (state_ == State::kFailed || state_ == State::kFull || read_only_) {
    const Status why = read_only_ ? Status{} : Status(failure_);
    when_idle([this, why, done = std::move(done)] { finish_close(why, done); });
    return;
  }
  state_ = State::kClosing;
  refuse_waiting(make_error(ErrorCode::kNotOpen, "the log was closed").at(directory()));
  writer_->request_sync();
  writer_->request_trim();
  writer_->pump();
  when_idle([this, done = std::move(done)] {
    // Segments that were rolled away from come first. One try: what fails is the close's error.
    if (state_ == State::kClosing) checkpoints_.on_durable(writer_->marks().durable_end());
    when_idle([this, done] { write_final_files(done); });
  });
}

void LogCore::write_final_files(const Done& done) {
  if (state_ != State::kClosing) {  // failed or abandoned meanwhile
    finish_close(failure_, done);
    return;
  }
  if (checkpoints_.has_seals()) {
    finish_close(checkpoints_.last_error().value_or(
                     make_error(ErrorCode::kIo, "indexes could not be saved").at(directory())),
                 done);
    return;
  }
  files_given_up_ = true;  // a reader that meets the closed file finds the log closed, too
  ++generation_;
  publish();
  const auto last = std::make_shared<const FinalFiles>(final_files());
  // Everything is synced. A page that outlives the log keeps its file, which then goes unasked.
  const bool is_pinned = list_->segments.back()->pinned_by_page();
  const std::shared_ptr<File> file = is_pinned ? nullptr : writer_->file();
  checkpoints_.background(
      [&files = *env_.files, directory = directory(), last, file]() -> Status {
        ONCELOG_TRY(last->write(files, directory));
        return file ? file->close() : Status{};
      },
      [this, done, last](const Status& status) {
        if (status.ok() && state_ == State::kClosing) {
          checkpoints_.advance_recovery_point(last->end);
          last->tell(*env_.root, metadata_.name(),
                     checkpoints_.recovery_point());  // 0 too, as Kafka
          closed_clean_ = true;
        }
        finish_close(status, done);
      });
}

void LogCore::finish_close(const Status& status, const Done& done) {
  acks_.fail_polls(make_error(ErrorCode::kNotOpen, "the log was closed").at(directory()));
  state_ = State::kClosed;
  publish();
  for (const std::shared_ptr<LogSegment>& segment : list_->segments) {
    segment->unpin();
    env_.cache->forget(*segment);
  }
  writer_->release_files();  // a closed log stays known to its store, and there may be thousands
  const Done finish = [this, status, done](const Status& removed) {
    checkpoints_.write_root([this, status, removed, done](const Status& saved) {
      if (!saved.ok()) closed_clean_ = false;
      end_close(!status.ok() ? status : !saved.ok() ? saved : removed, done);
    });
    run_deferred();
  };
  upkeep_.remove_last_files(finish);
}

void LogCore::end_close(const Status& status, const Done& done) {
  closing_ = false;
  ended_ = true;
  const std::vector<Done> closers = std::exchange(closers_, {});
  done(status);
  for (const Done& closer : closers)
    closer(status);
}

}  // namespace oncelog
