// Fetches as bytes or file ranges, from the page cache or the disk.
#include "tools/bench/workloads/fetch_caller.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

Status send_file_range(const FileRange& range, int sink) {
  const off_t end = range.position + range.bytes;
  for (off_t position = range.position; position < end;) {
    const ssize_t sent = ::sendfile(sink, range.file->native_handle(), &position,
                                    static_cast<std::size_t>(end - position));
    if (sent > 0 || (sent < 0 && errno == EINTR)) continue;
    const std::string cause = sent == 0 ? "end of file" : std::generic_category().message(errno);
    return make_error(ErrorCode::kIo, text("sendfile failed at position {}: {}", position, cause))
        .at(range.file->path());
  }
  return {};
}

}  // namespace

Status evict_clean_files(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    const int error = file < 0 ? errno : ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
    if (file >= 0) ::close(file);
    if (error == 0) continue;
    const std::string cause = std::generic_category().message(error);
    return make_error(ErrorCode::kIo, "cannot evict cached pages: " + cause).at(path);
  }
  return {};
}

Result<std::vector<std::string>> evict_partition(const std::string& directory) {
  ONCELOG_TRY(drop_cached(directory));
  std::vector<std::string> segments;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; at != end;
       at.increment(error)) {
    if (at->path().extension() == ".log") segments.push_back(at->path());
  }
  if (error) return make_error(ErrorCode::kIo, error.message()).at(directory);
  return segments;
}

std::int64_t device_bytes_read() {
  constexpr std::int64_t kSectorBytes = 512;
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return usage.ru_inblock * kSectorBytes;
}

FetchCaller::FetchCaller(const Log& log, const FetchPlan& plan, std::int64_t index,
                         std::int64_t count)
    : log_(log),
      plan_(plan),
      random_(static_cast<std::uint64_t>(index)),
      begin_(plan.begin),
      end_(plan.end),
      request_(plan.request) {
  if (!plan.evicted.empty() && !plan.random) {
    // Each reader has its own part, or it would find the pages that another has cached.
    const Offset share = std::max<Offset>((end_ - begin_) / count, 1);
    begin_ += std::min(share * index, end_ - begin_ - 1);
    end_ = begin_ + share;
  }
  request_.offset = random_offset();  // or sequential readers would follow one another
}

Offset FetchCaller::random_offset() {
  return std::uniform_int_distribution<Offset>(begin_, end_ - 1)(random_);
}

void FetchCaller::prepare() {
  if (!plan_.random && request_.offset < end_) return;
  request_.offset = plan_.random ? random_offset() : begin_;
  prepared_ = evict_clean_files(plan_.evicted);
}

Status FetchCaller::run() {
  ONCELOG_TRY(prepared_);
  if (plan_.renews_buffer) buffer_ = FetchBuffer();
  ONCELOG_TRY_ASSIGN(const FetchPage page, log_.fetch(request_, buffer_));
  for (const FileRange& range : page.file_ranges())
    ONCELOG_TRY(send_file_range(range, plan_.sink));
  request_.offset = page.next_offset;
  bytes_ += page.bytes;
  ++fetches_;
  return {};
}

}  // namespace oncelog::tools::bench
