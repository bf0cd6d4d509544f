// Turns the differences between the real directory and its simulated copy into operations.
#include "tools/torture/crash_test/recorder/trace_builder.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>

#include "storage/io/os_error.h"
#include "tools/common/text.h"
#include "tools/torture/crash_test/recorder/tracee.h"
#include "tools/torture/crash_test/trace/owner_access.h"
#include "tools/torture/crash_test/trace/sites.h"

namespace oncelog::crash_test {
namespace {

constexpr std::int64_t kComparedBytesMax = 1 << 20;  // at a time
constexpr Origin kInitialState{"setup"};

Attributes attributes_of(const struct stat& status, const std::string& path) {
  return {status.st_mode, status.st_uid, status.st_gid,
          S_ISLNK(status.st_mode) ? read_link(path) : ""};
}

Result<std::string> read_range(const RecordedFile& file, std::int64_t position,
                               std::int64_t bytes) {
  std::string data(static_cast<std::size_t>(bytes), '\0');
  const ssize_t size = ::pread(file.reader->get(), data.data(), data.size(), position);
  if (size < 0) return os_error(errno, "cannot read a file of the workload", file.path);
  data.resize(static_cast<std::size_t>(size));
  return data;
}

/// The [begin, end) ranges of consecutive pages in `real` that differ from the image.
/// REQUIRES: `position` is the start of a page.
std::vector<std::pair<std::size_t, std::size_t>> changed_pages(const sim::FileImage& image,
                                                               std::int64_t position,
                                                               std::string_view real) {
  static constexpr sim::Page kZeros{};
  std::vector<std::pair<std::size_t, std::size_t>> ranges;
  std::int64_t index = position / sim::kPageBytes;
  for (std::size_t at = 0; at < real.size(); at += kZeros.size(), ++index) {
    const sim::PagePtr page = image.page(index);
    const std::size_t size = std::min(kZeros.size(), real.size() - at);
    if (std::memcmp(page ? page->data() : kZeros.data(), real.data() + at, size) == 0) continue;
    if (ranges.empty() || ranges.back().second != at) ranges.emplace_back(at, at);
    ranges.back().second += size;
  }
  return ranges;
}

/// The next pages in [begin, end) that have data in the real file or in its image, at most
/// kComparedBytesMax of them. REQUIRES: `begin` and `end` are page boundaries.
std::pair<std::int64_t, std::int64_t> next_data(const RecordedFile& file,
                                                const sim::FileImage& image, std::int64_t begin,
                                                std::int64_t end) {
  constexpr std::int64_t kProbeBytes = 16 * sim::kPageBytes;
  const auto real_data = [&](std::int64_t from) {
    const std::int64_t found = ::lseek(file.reader->get(), from, SEEK_DATA);
    if (found < 0) return errno == ENXIO ? end : from;
    return std::min(end, found - found % sim::kPageBytes);
  };
  std::int64_t first = real_data(begin);
  const std::int64_t image_end = std::ssize(image.pages) * sim::kPageBytes;
  for (std::int64_t at = begin; at < std::min(first, image_end); at += sim::kPageBytes) {
    if (image.pages[static_cast<std::size_t>(at / sim::kPageBytes)]) first = at;
  }
  // SEEK_HOLE would scan all the data that follows, however short the range is.
  std::int64_t stop = first + kProbeBytes;
  while (stop < std::min(end, first + kComparedBytesMax) && real_data(stop) == stop)
    stop += kProbeBytes;
  return {first, std::min(stop, end)};
}

Error unrecorded_change(const std::string& path) {
  return make_error(ErrorCode::kUnsupported,
                    path +
                        " was changed in a way that the recorder cannot see, for example by a "
                        "process that the workload did not start; use --fs ext4");
}

}  // namespace

Status TraceBuilder::begin(std::string_view lines) {
  const UnlockedDirectory real(directory_);
  ONCELOG_TRY(real.status());
  const struct stat* const root = real.find(".");
  ids_[{root->st_dev, root->st_ino}] = sim::kRootInode;
  ONCELOG_TRY(add({.kind = OperationKind::kAttributes,
                   .file = sim::kRootInode,
                   .attributes = attributes_of(*root, directory_)},
                  kInitialState));
  for (const std::string& path : real.paths())
    ONCELOG_TRY(import_entry(path, *real.find(path)));
  ONCELOG_TRY(add({OperationKind::kSyncAll}, kInitialState));
  ONCELOG_TRY(add_output(lines));
  trace_.begin = trace_.operations.size();
  return {};
}

Status TraceBuilder::resume(const Trace& killed, std::size_t point) {
  trace_.operations.assign(killed.operations.begin(),
                           killed.operations.begin() + static_cast<std::ptrdiff_t>(point));
  trace_.begin = killed.begin;
  trace_.output = killed.lines_at(point);
  trace_.stacks = killed.stacks;
  trace_.fault = killed.fault;
  trace_.restart = point;
  trace_.patterns = killed.patterns;
  line_begin_ = trace_.output.size();
  for (const Operation& operation : trace_.operations)
    ONCELOG_TRY(tree_.apply(operation));
  const UnlockedDirectory real(directory_);
  ONCELOG_TRY(real.status());
  for (const NamedFile& named : tree_.list()) {
    const struct stat* const status = real.find(named.path);
    if (status == nullptr) return os_error(ENOENT, "cannot read", absolute(named.path));
    ids_[{status->st_dev, status->st_ino}] = named.file;
  }
  return {};
}

Status TraceBuilder::import_entry(const std::string& path, const struct stat& status) {
  const std::string real = absolute(path);
  if (const auto id = ids_.find({status.st_dev, status.st_ino}); id != ids_.end())
    return add({OperationKind::kLink, id->second, path}, kInitialState);
  ONCELOG_TRY(add_new_file(status, real, path, kInitialState, false));
  std::optional<RecordedFile> file = find(real, real);
  if (!file || !S_ISREG(status.st_mode)) return {};
  ONCELOG_TRY(open_for_reading(*file, real));
  return add_differences(*file, kInitialState);
}

Status TraceBuilder::end(SiblingDirectories& siblings) {
  ONCELOG_TRY(add_all_stores());
  const UnlockedDirectory real(directory_);
  ONCELOG_TRY(real.status());
  std::vector<std::string> recorded;
  for (const NamedFile& named : tree_.list()) {
    ONCELOG_TRY_ASSIGN(const bool is_equal, matches(named, real.find(named.path)));
    if (!is_equal) return unrecorded_change(named.path);
    recorded.push_back(named.path);
  }
  std::ranges::sort(recorded);
  for (const std::string& path : real.paths()) {
    if (!std::ranges::binary_search(recorded, path)) return unrecorded_change(path);
  }
  add_patterns_to_sites(trace_, siblings);
  return {};
}

Result<bool> TraceBuilder::matches(const NamedFile& named, const struct stat* status) {
  constexpr mode_t kCompared = S_IFMT | ACCESSPERMS;  // a write clears the set-user-ID bit
  if (status == nullptr || ((status->st_mode ^ tree_.attributes(named.file).mode) & kCompared) != 0)
    return false;
  RecordedFile file{named.file, named.path};
  if (!S_ISREG(status->st_mode)) return true;
  ONCELOG_TRY(open_for_reading(file, absolute(named.path)));
  const std::size_t operations = trace_.operations.size();
  ONCELOG_TRY(add_differences(file, kInitialState));
  return trace_.operations.size() == operations;
}

std::string TraceBuilder::absolute(const std::string& relative_path) const {
  return directory_ + '/' + relative_path;
}

std::optional<std::string> TraceBuilder::relative(std::string_view path) const {
  if (!path.starts_with(directory_)) return std::nullopt;
  path.remove_prefix(directory_.size());
  if (path.empty()) return ".";
  if (path.front() != '/') return std::nullopt;
  return std::string(path.substr(1));
}

std::optional<struct stat> TraceBuilder::status_of(const std::string& relative_path) const {
  struct stat status {};
  if (::lstat(absolute(relative_path).c_str(), &status) != 0 || S_ISSOCK(status.st_mode))
    return std::nullopt;
  return status;
}

std::optional<RecordedFile> TraceBuilder::find(const std::string& link,
                                               std::string_view path) const {
  RecordedFile file;
  std::optional<std::string> inside = relative(path);
  if (!inside || ::stat(link.c_str(), &file.status) != 0) return std::nullopt;
  const auto id = ids_.find({file.status.st_dev, file.status.st_ino});
  if (id == ids_.end() || !(S_ISREG(file.status.st_mode) || S_ISDIR(file.status.st_mode)))
    return std::nullopt;
  file.id = id->second;
  file.path = std::move(*inside);
  return file;
}

Status TraceBuilder::open_for_reading(RecordedFile& file, const std::string& link) {
  // The tracer runs no chmod of the workload concurrently with this call.
  file.reader = std::make_shared<UniqueFd>(open_as_owner(link));
  if (file.reader->valid()) return {};
  return os_error(errno, "cannot read a file of the workload", file.path);
}

bool TraceBuilder::is_on_same_file_system(const std::string& link) const {
  struct stat status {};
  const std::optional<struct stat> root = status_of(".");
  return root && ::stat(link.c_str(), &status) == 0 && status.st_dev == root->st_dev;
}

std::size_t TraceBuilder::add_stack(Stack stack) {
  const auto [known, is_new] = stack_by_hash_.emplace(stack.hash, trace_.stacks.size());
  if (is_new) trace_.stacks.push_back(std::move(stack));
  return known->second;
}

std::uint64_t TraceBuilder::site_of(const Origin& origin) const {
  return combine_hashes(trace_.stacks[origin.stack].hash, hash_of(origin.call));
}

Status TraceBuilder::add(Operation operation, const Origin& origin) {
  operation.call = origin.call;
  operation.stack = origin.stack;
  operation.site = combine_hashes(site_of(origin), static_cast<std::uint64_t>(operation.kind));
  bytes_ += sizeof operation + operation.path.size() + operation.data.size();
  if (bytes_ > bytes_max_) {
    return make_error(ErrorCode::kInvalidArgument,
                      tools::text("the recording exceeds {} MiB; shorten the workload, lower "
                                  "--workload-seconds or raise --recording-mib",
                                  bytes_max_ >> 20U));
  }
  const std::uint64_t sequence_before = last_sequence();
  ONCELOG_TRY_ASSIGN(operation.file, tree_.apply(operation));
  if (is_change(operation)) {
    if (last_sequence() == sequence_before) return {};  // the file is deleted for good
    operation.sequence = last_sequence();
  }
  if (operation.kind == OperationKind::kRename || operation.kind == OperationKind::kLink)
    rename_mapped_file(operation.path);
  trace_.operations.push_back(std::move(operation));
  return {};
}

Status TraceBuilder::add_output(std::string_view printed) {
  std::string& output = trace_.output;
  output += printed;
  for (std::size_t end = output.find('\n', output.size() - printed.size());
       end != std::string::npos; end = output.find('\n', line_begin_)) {
    ONCELOG_TRY(add({.kind = OperationKind::kLine,
                     .position = static_cast<std::int64_t>(end + 1),
                     .data = output.substr(line_begin_, end - line_begin_)},
                    {}));
    line_begin_ = end + 1;
  }
  return {};
}

Status TraceBuilder::add_created(const std::string& link, const std::string& path,
                                 const Origin& origin, bool is_exclusive) {
  struct stat status {};
  if ((path.empty() ? ::stat(link.c_str(), &status) : ::lstat(link.c_str(), &status)) != 0 ||
      S_ISSOCK(status.st_mode))
    return {};
  return add_new_file(status, link, path, origin, is_exclusive);
}

Status TraceBuilder::add_new_file(const struct stat& status, const std::string& link,
                                  const std::string& path, const Origin& origin,
                                  bool is_exclusive) {
  if (S_ISBLK(status.st_mode) || S_ISCHR(status.st_mode))
    return make_error(ErrorCode::kUnsupported, "cannot record a device file").at(path);
  ONCELOG_TRY(add({.kind = OperationKind::kCreate,
                   .path = path,
                   .attributes = attributes_of(status, link),
                   .is_exclusive = is_exclusive},
                  origin));
  ids_[{status.st_dev, status.st_ino}] = trace_.operations.back().file;
  return {};
}

Status TraceBuilder::add_linked(const std::string& path, const Origin& origin) {
  const std::optional<struct stat> status = status_of(path);
  if (!status) return {};
  const auto id = ids_.find({status->st_dev, status->st_ino});
  if (id == ids_.end()) return unrecorded_change(path);
  ONCELOG_TRY(add({OperationKind::kLink, id->second, path}, origin));
  return add_attributes(path, origin);  // those of an O_TMPFILE file may have changed
}

Status TraceBuilder::add_attributes(const std::string& path, const Origin& origin) {
  const std::optional<struct stat> status = status_of(path);
  const sim::InodeId file = tree_.disk().find(path).inode;
  if (!status || file == sim::kNoInode) return {};
  const Attributes attributes = attributes_of(*status, absolute(path));
  if (attributes == tree_.attributes(file)) return {};
  return add(
      {.kind = OperationKind::kAttributes, .file = file, .path = path, .attributes = attributes},
      origin);
}

Status TraceBuilder::add_write(const RecordedFile& file, std::int64_t position, std::int64_t bytes,
                               const Origin& origin) {
  if (!tree_.disk().has_file(file.id)) return {};
  Operation write{.kind = OperationKind::kWrite, .file = file.id, .path = file.path};
  write.position = position;
  write.grows_file = position + bytes > tree_.disk().file(file.id).live().size;
  ONCELOG_TRY_ASSIGN(write.data, read_range(file, position, bytes));
  return write.data.empty() ? Status() : add(std::move(write), origin);
}

Status TraceBuilder::add_size(const RecordedFile& file, const Origin& origin) {
  struct stat status {};
  if (::fstat(file.reader->get(), &status) != 0) return os_error(errno, "cannot read", file.path);
  if (!tree_.disk().has_file(file.id) || status.st_size == tree_.disk().file(file.id).live().size)
    return {};
  return add({OperationKind::kTruncate, file.id, file.path, {}, status.st_size}, origin);
}

Status TraceBuilder::add_differences(const RecordedFile& file, const Origin& origin,
                                     std::int64_t begin, std::int64_t end) {
  ONCELOG_TRY(add_size(file, origin));
  if (!tree_.disk().has_file(file.id)) return {};
  end = std::min(end, tree_.disk().file(file.id).live().size);
  end += (sim::kPageBytes - end % sim::kPageBytes) % sim::kPageBytes;
  for (std::int64_t next = begin - begin % sim::kPageBytes; next < end;) {
    const auto [at, stop] = next_data(file, tree_.disk().file(file.id).live(), next, end);
    next = stop;
    ONCELOG_TRY_ASSIGN(const std::string real, read_range(file, at, stop - at));
    for (const auto& [from, to] : changed_pages(tree_.disk().file(file.id).live(), at, real)) {
      ONCELOG_TRY(add({.kind = OperationKind::kWrite,
                       .file = file.id,
                       .path = file.path,
                       .position = at + static_cast<std::int64_t>(from),
                       .data = real.substr(from, to - from)},
                      origin));
    }
  }
  return {};
}

void TraceBuilder::add_mapping(const RecordedFile& file) {
  mapped_[file.id].file = file;
  // Readahead would fill the page cache with the zeros of holes, which lseek may then report as
  // data.
  ::posix_fadvise(file.reader->get(), 0, 0, POSIX_FADV_RANDOM);
}

void TraceBuilder::watch_stores(sim::InodeId file, const Origin& origin) {
  const auto mapped = mapped_.find(file);
  if (mapped != mapped_.end()) mapped->second.stores = {"store to", origin.stack};
}

const RecordedFile* TraceBuilder::mapped_file(sim::InodeId file) const {
  const auto mapped = mapped_.find(file);
  return mapped == mapped_.end() ? nullptr : &mapped->second.file;
}

void TraceBuilder::rename_mapped_file(const std::string& new_path) {
  const auto mapped = mapped_.find(tree_.disk().find(new_path).inode);
  if (mapped != mapped_.end() && !status_of(mapped->second.file.path))
    mapped->second.file.path = new_path;
}

Status TraceBuilder::add_stores(sim::InodeId file, std::int64_t begin, std::int64_t end) {
  const auto mapped = mapped_.find(file);
  if (mapped == mapped_.end() || !mapped->second.stores) return {};
  return add_differences(mapped->second.file, *mapped->second.stores, begin, end);
}

Status TraceBuilder::add_all_stores() {
  std::erase_if(mapped_, [&](const auto& mapped) { return !tree_.disk().has_file(mapped.first); });
  for (const auto& [file, mapping] : mapped_) {
    if (has_name(file)) ONCELOG_TRY(add_stores(file));
  }
  return {};
}

}  // namespace oncelog::crash_test
