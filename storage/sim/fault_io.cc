// FaultIo, and fault injection into the calls that take paths.
#include "oncelog/fault_io.h"

#include <utility>

#include "storage/sim/fault_context.h"
#include "storage/sim/fault_file.h"
#include "storage/sim/fault_io_queue.h"

namespace oncelog {
namespace {

class FaultFileSystemSync final : public FileSystemSync {
 public:
  FaultFileSystemSync(std::unique_ptr<FileSystemSync> inner,
                      std::shared_ptr<sim::FaultContext> context, std::string path)
      : inner_(std::move(inner)), context_(std::move(context)), path_(std::move(path)) {}

  Status sync() override {
    sim::FaultOutcome outcome = sim::fault_on(*context_, FaultPoint::kFsync, path_);
    if (!outcome.status.ok() || outcome.skipped) return std::move(outcome.status);
    return inner_->sync();
  }

 private:
  const std::unique_ptr<FileSystemSync> inner_;
  const std::shared_ptr<sim::FaultContext> context_;
  const std::string path_;
};

class FaultFileSystem final : public FileSystem {
 public:
  FaultFileSystem(std::shared_ptr<Io> inner, std::shared_ptr<sim::FaultContext> context)
      : inner_(std::move(inner)), context_(std::move(context)) {}

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    ONCELOG_TRY(fault(creates(path, mode) ? FaultPoint::kCreate : FaultPoint::kOpen, path));
    ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file, files().open(path, mode));
    return std::shared_ptr<File>(std::make_shared<sim::FaultFile>(std::move(file), context_));
  }
  Result<std::vector<DirEntry>> list(const std::string& directory) override {
    ONCELOG_TRY(fault(FaultPoint::kList, directory));
    return files().list(directory);
  }
  Result<FileStat> stat(const std::string& path) override {
    ONCELOG_TRY(fault(FaultPoint::kStat, path));
    return files().stat(path);
  }
  Result<std::int64_t> free_bytes(const std::string& path) override {
    ONCELOG_TRY(fault(FaultPoint::kStat, path));
    return files().free_bytes(path);
  }
  Status rename(const std::string& from, const std::string& to) override {
    ONCELOG_TRY(fault(FaultPoint::kRename, from, to));
    return files().rename(from, to);
  }
  Status unlink(const std::string& path) override {
    ONCELOG_TRY(fault(FaultPoint::kUnlink, path));
    return files().unlink(path);
  }
  Status link(const std::string& existing, const std::string& name) override {
    ONCELOG_TRY(fault(FaultPoint::kLink, existing, name));
    return files().link(existing, name);
  }
  Status make_directory(const std::string& path) override {
    ONCELOG_TRY(fault(FaultPoint::kCreate, path));
    return files().make_directory(path);
  }
  Status remove_directory(const std::string& path) override {
    ONCELOG_TRY(fault(FaultPoint::kUnlink, path));
    return files().remove_directory(path);
  }
  Status sync_directory(const std::string& path) override {
    sim::FaultOutcome outcome = sim::fault_on(*context_, FaultPoint::kFsyncDir, path);
    if (!outcome.status.ok() || outcome.skipped) return std::move(outcome.status);
    return files().sync_directory(path);
  }
  Status sync_file_system(const std::string& path) override {
    sim::FaultOutcome outcome = sim::fault_on(*context_, FaultPoint::kFsync, path);
    if (!outcome.status.ok() || outcome.skipped) return std::move(outcome.status);
    return files().sync_file_system(path);
  }
  bool sync_file_system_reports_errors() override {
    return files().sync_file_system_reports_errors();
  }
  Result<std::unique_ptr<FileSystemSync>> prepare_file_system_sync(
      const std::string& path) override {
    ONCELOG_TRY_ASSIGN(std::unique_ptr<FileSystemSync> sync,
                       files().prepare_file_system_sync(path));
    if (sync) sync = std::make_unique<FaultFileSystemSync>(std::move(sync), context_, path);
    return sync;
  }
  std::size_t descriptor_limit() override { return files().descriptor_limit(); }
  Result<std::string> absolute_path(const std::string& path) override {
    return files().absolute_path(path);
  }

 private:
  FileSystem& files() { return inner_->files(); }
  Status fault(FaultPoint point, const std::string& path, const std::string& second_path = {}) {
    return sim::fault_on(*context_, point, path, second_path).status;
  }
  /// Calls stat only if a rule could match kCreate, because the stat counts as an operation.
  bool creates(const std::string& path, OpenMode mode) {
    const bool may_create = mode == OpenMode::kCreate || mode == OpenMode::kCreateExclusive;
    if (!may_create || !context_->plan().watches(FaultPoint::kCreate)) return false;
    return !files().stat(path).ok();
  }

  std::shared_ptr<Io> inner_;
  std::shared_ptr<sim::FaultContext> context_;
};

}  // namespace

FaultIo::FaultIo(std::shared_ptr<Io> inner, std::shared_ptr<FaultPlan> plan)
    : ForwardingIo(inner),
      context_(std::make_shared<sim::FaultContext>(inner, std::move(plan))),
      files_(std::make_unique<FaultFileSystem>(std::move(inner), context_)) {}

FaultIo::~FaultIo() = default;

Clock& FaultIo::clock() {
  return context_->clock();
}

Result<std::unique_ptr<IoQueue>> FaultIo::make_queue() {
  ONCELOG_TRY_ASSIGN(std::unique_ptr<IoQueue> queue, base().make_queue());
  return std::unique_ptr<IoQueue>(std::make_unique<sim::FaultIoQueue>(std::move(queue), context_));
}

}  // namespace oncelog
