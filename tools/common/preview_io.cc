// An executor and an I/O queue that work on the caller's thread.
#include "tools/common/preview_io.h"

#include <deque>
#include <functional>
#include <utility>
#include <vector>

namespace oncelog::tools {
namespace {

class DeferredExecutor final : public Executor {
 public:
  DeferredExecutor() = default;
  DeferredExecutor(const DeferredExecutor&) = delete;
  DeferredExecutor& operator=(const DeferredExecutor&) = delete;
  ~DeferredExecutor() override {
    while (!tasks_.empty())
      DeferredExecutor::run_one();
  }

  void run(std::function<void()> task) override { tasks_.push_back(std::move(task)); }
  bool run_one() override {
    if (tasks_.empty()) return false;
    const std::function<void()> task = std::move(tasks_.front());
    tasks_.pop_front();
    task();
    return true;
  }

 private:
  std::deque<std::function<void()>> tasks_;
};

class ImmediateQueue final : public IoQueue {
 public:
  void submit(IoRequest request) override {
    const Result<std::size_t> bytes = execute(request);
    completed_.push_back({request.kind, request.token, bytes.status(),
                          bytes.ok() ? static_cast<std::int64_t>(*bytes) : 0,
                          std::move(request.buffers)});
  }
  std::size_t poll(std::vector<IoCompletion>& done, std::int64_t /*timeout_ns*/) override {
    for (IoCompletion& completion : completed_)
      done.push_back(std::move(completion));
    return std::exchange(completed_, {}).size();
  }
  void wake() override {}
  std::size_t in_flight() const override { return completed_.size(); }
  int native_handle() const noexcept override { return -1; }

 private:
  static Result<std::size_t> execute(IoRequest& request) {
    if (request.kind == IoRequest::Kind::kRead) {
      return request.file->read_at(request.position, request.buffers.at(0).mutable_bytes());
    }
    std::size_t written = 0;
    for (const Buffer& buffer : request.buffers) {
      ONCELOG_TRY(request.file->write_at(request.position + static_cast<std::int64_t>(written),
                                         buffer.bytes()));
      written += buffer.size();
    }
    return written;
  }

  std::vector<IoCompletion> completed_;
};

}  // namespace

PreviewIo::PreviewIo(std::shared_ptr<Io> base, const OverlayFileSystem::Options& options)
    : base_(std::move(base)),
      files_(base_->files(), options),
      executor_(std::make_unique<DeferredExecutor>()) {}

Result<std::unique_ptr<IoQueue>> PreviewIo::make_queue() {
  return std::unique_ptr<IoQueue>(std::make_unique<ImmediateQueue>());
}

}  // namespace oncelog::tools
