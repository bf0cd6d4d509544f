// The FUSE front end of the disks, on libfuse's low-level interface.
// NOLINTNEXTLINE(readability-identifier-naming): libfuse asks for it.
#define FUSE_USE_VERSION 312
#include "tools/torture/disk/fuse_server.h"

#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <fuse_lowlevel.h>

#include "tools/torture/disk/sparse_disk.h"

namespace oncelog::torture::disk {
namespace {

constexpr fuse_ino_t kLiveInode = 2;
/// Every number from here on is the state: what the kernel remembers of one state's file is never
/// used for the next one.
constexpr fuse_ino_t kFirstStateInode = 3;
constexpr unsigned kTransferBytesMax = 1 << 20;
constexpr unsigned kThreads = 2;

ServedDisks& disks_of(fuse_req_t request) {
  return *static_cast<ServedDisks*>(fuse_req_userdata(request));
}

Which which_of(fuse_ino_t inode) {
  return inode == kLiveInode ? Which::kLive : Which::kState;
}

/// "live", or "state-" and a number; 0 for other names.
fuse_ino_t inode_of(std::string_view name) {
  if (name == kLiveName) return kLiveInode;
  if (!name.starts_with(kStatePrefix)) return 0;
  name.remove_prefix(std::string_view(kStatePrefix).size());
  fuse_ino_t number = 0;
  const auto parsed = std::from_chars(name.data(), name.data() + name.size(), number);
  return parsed.ec == std::errc() ? kFirstStateInode + number : 0;
}

/// False for an inode that this server does not have.
bool fill(fuse_req_t request, fuse_ino_t inode, struct stat& into) {
  into = {};
  into.st_ino = inode;
  into.st_nlink = 1;
  if (inode == FUSE_ROOT_ID) {
    into.st_mode = S_IFDIR | 0700;
    return true;
  }
  if (inode < kLiveInode) return false;
  into.st_mode = S_IFREG | 0600;
  into.st_size = static_cast<off_t>(disks_of(request).size_bytes());
  into.st_blksize = SparseDisk::kPageBytes;
  return true;
}

void do_init(void* /*userdata*/, fuse_conn_info* connection) {
  // The kernel must neither gather writes nor keep them: each is a unit that a cut may lose.
  connection->want &= ~static_cast<unsigned>(FUSE_CAP_WRITEBACK_CACHE);
  connection->max_write = kTransferBytesMax;
  connection->max_background = 64;
}

void do_lookup(fuse_req_t request, fuse_ino_t parent, const char* name) {
  fuse_entry_param entry{};
  if (parent == FUSE_ROOT_ID) entry.ino = inode_of(name);
  if (entry.ino == 0 || !fill(request, entry.ino, entry.attr)) {
    fuse_reply_err(request, ENOENT);
  } else {
    fuse_reply_entry(request, &entry);
  }
}

void do_getattr(fuse_req_t request, fuse_ino_t inode, fuse_file_info* /*file*/) {
  struct stat attributes {};
  if (fill(request, inode, attributes)) {
    fuse_reply_attr(request, &attributes, 0);
  } else {
    fuse_reply_err(request, ENOENT);
  }
}

/// A disk keeps its size and has no owner: mkfs may ask, and is answered with what there is.
void do_setattr(fuse_req_t request, fuse_ino_t inode, struct stat* /*wanted*/, int /*which*/,
                fuse_file_info* file) {
  do_getattr(request, inode, file);
}

void do_open(fuse_req_t request, fuse_ino_t inode, fuse_file_info* file) {
  if (inode < kLiveInode) {
    fuse_reply_err(request, EISDIR);
    return;
  }
  file->keep_cache = 0;
  fuse_reply_open(request, file);
}

void do_read(fuse_req_t request, fuse_ino_t inode, std::size_t bytes, off_t offset,
             fuse_file_info* /*file*/) {
  std::vector<std::byte> buffer(bytes);
  const std::size_t got =
      disks_of(request).read(which_of(inode), static_cast<std::uint64_t>(offset), buffer);
  const void* const from = buffer.data();
  fuse_reply_buf(request, static_cast<const char*>(from), got);
}

void do_write(fuse_req_t request, fuse_ino_t inode, const char* data, std::size_t bytes,
              off_t offset, fuse_file_info* /*file*/) {
  const std::size_t done = disks_of(request).write(
      which_of(inode), static_cast<std::uint64_t>(offset), std::as_bytes(std::span(data, bytes)));
  if (done < bytes) {
    fuse_reply_err(request, ENOSPC);
  } else {
    fuse_reply_write(request, done);
  }
}

void do_fsync(fuse_req_t request, fuse_ino_t inode, int /*data_only*/, fuse_file_info* /*file*/) {
  disks_of(request).flush(which_of(inode));
  fuse_reply_err(request, 0);
}

fuse_lowlevel_ops operations() {
  fuse_lowlevel_ops ops{};
  ops.init = do_init;
  ops.lookup = do_lookup;
  ops.getattr = do_getattr;
  ops.setattr = do_setattr;
  ops.open = do_open;
  ops.read = do_read;
  ops.write = do_write;
  ops.fsync = do_fsync;
  return ops;
}

void serve_requests(fuse_session* session) {
  fuse_loop_config* const config = fuse_loop_cfg_create();
  fuse_loop_cfg_set_clone_fd(config, 1);
  fuse_loop_cfg_set_max_threads(config, kThreads);
  fuse_session_loop_mt(session, config);
  fuse_loop_cfg_destroy(config);
}

}  // namespace

Result<std::future<void>> serve_fuse(UniqueFd connection, ServedDisks& disks) {
  std::array<char, 8> program{"oncelog"};
  std::array<char*, 1> words{program.data()};
  fuse_args arguments = FUSE_ARGS_INIT(static_cast<int>(words.size()), words.data());
  const fuse_lowlevel_ops ops = operations();
  fuse_session* const session = fuse_session_new(&arguments, &ops, sizeof ops, &disks);
  fuse_opt_free_args(&arguments);
  if (session == nullptr) return make_error(ErrorCode::kIo, "cannot create a FUSE session");
  // This name tells libfuse that the connection is made already.
  const std::string name = "/dev/fd/" + std::to_string(connection.release());
  if (fuse_session_mount(session, name.c_str()) != 0)
    return make_error(ErrorCode::kIo, "libfuse rejected the connection");
  std::packaged_task<void()> answering([session] { serve_requests(session); });
  std::future<void> ended = answering.get_future();
  std::thread(std::move(answering)).detach();
  return ended;
}

}  // namespace oncelog::torture::disk
