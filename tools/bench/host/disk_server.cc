// One thread receives the requests and sends each reply when it is due, so any number can overlap.
// NOLINTNEXTLINE(readability-identifier-naming): libfuse requires this name.
#define FUSE_USE_VERSION 312
#include "tools/bench/host/disk_server.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <deque>
#include <optional>
#include <span>
#include <string>

#include <fuse_lowlevel.h>
#include <poll.h>

#include "storage/io/huge_pages.h"
#include "tools/bench/measure/load.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// The disk's contents, and the replies that are not due yet.
class ServedImage {
 public:
  static constexpr fuse_ino_t kInode = 2;
  /// Attributes never change. If they expired, the kernel would ask for them before each read.
  static constexpr double kAttributeSeconds = 1e9;

  /// Touches all pages, so that writes take no page faults.
  ServedImage(std::size_t bytes, const DiskLimits& limits, DiskControl& control)
      : memory_(bytes), model_(limits), control_(control) {
    std::memset(memory_.bytes().data(), 0, bytes);
  }
  static ServedImage& of(fuse_req_t request) {
    return *static_cast<ServedImage*>(fuse_req_userdata(request));
  }

  struct stat attributes(fuse_ino_t inode) const {
    struct stat out {};
    out.st_ino = inode;
    out.st_nlink = 1;
    out.st_mode = inode == kInode ? S_IFREG | 0600 : S_IFDIR | 0700;
    out.st_size = inode == kInode ? static_cast<off_t>(memory_.bytes().size()) : 0;
    out.st_blksize = 4096;
    return out;
  }
  void read(fuse_req_t request, off_t position, std::size_t bytes) {
    enqueue(Reply::Kind::kRead, request, position, range(position, bytes));
  }
  void write(fuse_req_t request, off_t position, std::span<const std::byte> from) {
    const std::span<std::byte> stored = range(position, from.size());
    if (stored.size() < from.size()) {
      fuse_reply_err(request, ENOSPC);
      return;
    }
    std::copy(from.begin(), from.end(), stored.begin());
    enqueue(Reply::Kind::kWrite, request, position, stored);
  }
  void flush(fuse_req_t request) {
    const std::int64_t due_ns = real_clock().now_ns() + control_.flush_us * 1000;
    replies_.push_back({Reply::Kind::kFlush, request, due_ns, {}});
  }

  /// Returns the time until the next reply is due, or nothing if there is none.
  std::optional<std::int64_t> send_due_replies() {
    for (; !replies_.empty(); replies_.pop_front()) {
      const std::int64_t wait_ns = replies_.front().due_ns - real_clock().now_ns();
      if (wait_ns > 0) return wait_ns;
      send(replies_.front());
    }
    return std::nullopt;
  }

 private:
  struct Reply {
    enum class Kind : std::uint8_t { kRead, kWrite, kFlush };
    Kind kind = Kind::kRead;
    fuse_req_t request = nullptr;
    std::int64_t due_ns = 0;
    std::span<const std::byte> stored;
  };

  std::span<std::byte> range(off_t position, std::size_t bytes) const {
    const std::span<std::byte> all = memory_.bytes();
    const auto rest = all.subspan(std::min(static_cast<std::size_t>(position), all.size()));
    return rest.first(std::min(bytes, rest.size()));
  }
  void enqueue(Reply::Kind kind, fuse_req_t request, off_t position,
               std::span<const std::byte> stored) {
    const std::int64_t due_ns =
        control_.limited ? model_.admit(real_clock().now_ns(), position, std::ssize(stored)) : 0;
    replies_.push_back({kind, request, due_ns, stored});
  }
  void send(const Reply& reply) {
    const void* const data = reply.stored.data();
    switch (reply.kind) {
      case Reply::Kind::kRead:
        fuse_reply_buf(reply.request, static_cast<const char*>(data), reply.stored.size());
        break;
      case Reply::Kind::kWrite:
        fuse_reply_write(reply.request, reply.stored.size());
        break;
      case Reply::Kind::kFlush:
        ++control_.flushes;
        fuse_reply_err(reply.request, 0);
        break;
    }
  }

  ReadMemory memory_;
  DiskModel model_;
  DiskControl& control_;
  std::deque<Reply> replies_;  // in the order of arrival; the block layer bounds their number
};

void reply_with_attributes(fuse_req_t request, fuse_ino_t inode, fuse_file_info* /*file*/) {
  const struct stat attributes = ServedImage::of(request).attributes(inode);
  fuse_reply_attr(request, &attributes, ServedImage::kAttributeSeconds);
}

fuse_lowlevel_ops image_operations() {
  fuse_lowlevel_ops ops{};
  ops.init = [](void*, fuse_conn_info* connection) {
    // Neither may hold back requests before the loop device's own queue does.
    connection->max_background = 1024;
    connection->congestion_threshold = 1024;
  };
  ops.lookup = [](fuse_req_t request, fuse_ino_t, const char*) {
    fuse_entry_param entry{};
    entry.ino = ServedImage::kInode;
    entry.attr = ServedImage::of(request).attributes(entry.ino);
    entry.attr_timeout = ServedImage::kAttributeSeconds;
    entry.entry_timeout = ServedImage::kAttributeSeconds;
    fuse_reply_entry(request, &entry);
  };
  ops.getattr = reply_with_attributes;
  // mkfs may truncate the image, which keeps its size.
  ops.setattr = [](fuse_req_t request, fuse_ino_t inode, struct stat*, int, fuse_file_info* file) {
    reply_with_attributes(request, inode, file);
  };
  ops.read = [](fuse_req_t request, fuse_ino_t, std::size_t bytes, off_t position,
                fuse_file_info*) { ServedImage::of(request).read(request, position, bytes); };
  ops.write = [](fuse_req_t request, fuse_ino_t, const char* data, std::size_t bytes,
                 off_t position, fuse_file_info*) {
    ServedImage::of(request).write(request, position, std::as_bytes(std::span(data, bytes)));
  };
  ops.fsync = [](fuse_req_t request, fuse_ino_t, int, fuse_file_info*) {
    ServedImage::of(request).flush(request);
  };
  return ops;
}

void serve_until_unmounted(fuse_session* session, ServedImage& image) {
  fuse_buf buffer{};
  while (fuse_session_exited(session) == 0) {
    const std::optional<std::int64_t> wait_ns = image.send_due_replies();
    const timespec wait{wait_ns.value_or(0) / 1'000'000'000, wait_ns.value_or(0) % 1'000'000'000};
    pollfd input{fuse_session_fd(session), POLLIN, 0};
    if (::ppoll(&input, 1, wait_ns ? &wait : nullptr, nullptr) <= 0) continue;
    const int received = fuse_session_receive_buf(session, &buffer);
    if (received == -EINTR || received == -EAGAIN) continue;
    if (received <= 0) break;
    fuse_session_process_buf(session, &buffer);
  }
  std::free(buffer.mem);  // NOLINT(cppcoreguidelines-no-malloc): libfuse allocated it
}

}  // namespace

void serve_disk(UniqueFd connection, std::size_t bytes, const DiskLimits& limits,
                DiskControl& control) {
  ServedImage image(bytes, limits, control);
  // A real disk does not wait for a CPU or a timer. Failures only cost precision.
  static_cast<void>(::setpriority(PRIO_PROCESS, 0, -15));
  static_cast<void>(::prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0));
  std::array<char, 8> program{"oncelog"};
  std::array<char*, 1> words{program.data()};
  fuse_args arguments = FUSE_ARGS_INIT(static_cast<int>(words.size()), words.data());
  const fuse_lowlevel_ops ops = image_operations();
  fuse_session* const session = fuse_session_new(&arguments, &ops, sizeof ops, &image);
  fuse_opt_free_args(&arguments);
  if (session == nullptr) return;
  // A request can be withdrawn after ppoll has reported it.
  ::fcntl(connection.get(), F_SETFL, O_NONBLOCK);
  // This name makes libfuse adopt the connection instead of mounting.
  const std::string name = text("/dev/fd/{}", connection.release());
  if (fuse_session_mount(session, name.c_str()) == 0) serve_until_unmounted(session, image);
  fuse_session_destroy(session);
}

}  // namespace oncelog::tools::bench
