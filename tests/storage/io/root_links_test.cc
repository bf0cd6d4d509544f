// The symbolic links that the system's FileSystem follows as root.
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>

#include <gtest/gtest.h>
#include <linux/securebits.h>
#include <sched.h>

#include "oncelog/io.h"

#include "storage/io/permissions.h"
#include "storage/io/unique_fd.h"
#include "tests/storage/io/sandbox.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"

namespace oncelog::root_links_test {
namespace {

namespace fs = std::filesystem;

constexpr uid_t kRoot = 0;
constexpr uid_t kService = 4321;
constexpr uid_t kOtherUser = 4322;

/// `data` is a service's directory, and `private` is root's. The parameter is `inherit_ownership`.
class RootLinks : public ::testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    fs::permissions(home_.path(), fs::perms(0755));
    add_directory("data", kService);
    add_file("data/own", kService);
    add_directory("private", kRoot);
    add_directory("private/empty", kRoot);
    add_file("private/file", kRoot);
    io_ = make_io();
  }

  static std::shared_ptr<Io> make_io() {
    return make_system_io({.backend = IoBackend::kPosix, .inherit_ownership = GetParam()}).value();
  }
  FileSystem& files() const { return io_->files(); }
  std::string at(const std::string& name) const { return home_.path(name); }
  void give(const std::string& name, uid_t owner) const {
    ASSERT_EQ(::lchown(at(name).c_str(), owner, owner), 0);
  }
  void add_directory(const std::string& name, uid_t owner, unsigned mode = 0755) const {
    fs::create_directory(at(name));
    fs::permissions(at(name), fs::perms(mode));
    give(name, owner);
  }
  void add_file(const std::string& name, uid_t owner) const {
    std::ofstream(at(name)) << name;
    give(name, owner);
  }
  void add_link(const std::string& name, const std::string& target, uid_t owner = kService) const {
    fs::create_symlink(target, at(name));
    give(name, owner);
  }
  Status open(const std::string& name, OpenMode mode = OpenMode::kReadWrite) const {
    return files().open(at(name), mode).status();
  }

  ::testing::AssertionResult refuses(const Status& status, const std::string& link) const {
    if (status.ok()) return ::testing::AssertionFailure() << "the call succeeded";
    const Error& error = status.error();
    if (error.code == ErrorCode::kIo && error.sys_errno == EACCES &&
        error.message.contains("symbolic link " + at(link) + ","))
      return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << to_string(error);
  }
  ::testing::AssertionResult reaches(const std::string& path, const std::string& name) const {
    const auto file = files().open(path, OpenMode::kReadWrite);
    if (!file.ok()) return ::testing::AssertionFailure() << to_string(file.error());
    return ::testing::AssertionResult((*file)->stat()->inode == files().stat(at(name))->inode);
  }
  /// Runs each call that changes a name in `directory`, and leaves it as it was.
  Status use(const std::string& directory) const {
    const std::string base = at(directory);
    ONCELOG_TRY(files().make_directory(base + "/new/"));
    ONCELOG_TRY(files().open(base + "/new/a", OpenMode::kCreate).status());
    ONCELOG_TRY(files().link(base + "/new/a", base + "/b"));
    ONCELOG_TRY(files().unlink(base + "/new/a"));
    ONCELOG_TRY(files().rename(base + "/b", base + "/new/c"));
    ONCELOG_TRY(files().unlink(base + "/new/c"));
    ONCELOG_TRY(files().remove_directory(base + "/new"));
    ONCELOG_TRY(files().list(base).status());
    return files().sync_directory(base);
  }
  /// The child cannot share the threads of an Io.
  void expect_in_child(const std::function<bool()>& body) {
    io_.reset();
    const int code = run_in_child([&] {
      io_ = make_io();
      return body() ? 0 : 1;
    });
    if (code == kSandboxSkipped) GTEST_SKIP() << "cannot restrict a child process";
    EXPECT_EQ(code, 0);
  }

  /// Runs `body` as root of a namespace in which only `user` is mapped, as `unshare -r` does.
  void expect_in_namespace_of(uid_t user, const std::function<bool()>& body) {
    io_.reset();
    const int code = run_in_child([&] {
      // Some systems, such as Ubuntu 24.04, restrict user namespaces without CAP_SYS_ADMIN. So the
      // child keeps root's capabilities until it enters the namespace, which drops them.
      if (::prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP) != 0 || ::setuid(user) != 0 ||
          ::prctl(PR_SET_DUMPABLE, 1) != 0 || ::unshare(CLONE_NEWUSER) != 0 ||
          !(std::ofstream("/proc/self/uid_map") << "0 " << user << " 1" << std::flush))
        return kSandboxSkipped;
      io_ = make_io();
      return body() ? 0 : 1;
    });
    if (code == kSandboxSkipped) GTEST_SKIP() << "cannot create a user namespace";
    EXPECT_EQ(code, 0);
  }

  const test::TempDirectory home_;
  std::shared_ptr<Io> io_;
};

TEST_P(RootLinks, NoOpenFollowsAUsersLinkToRootsFile) {
  add_link("data/link", "../private/file");

  for (const OpenMode mode :
       {OpenMode::kRead, OpenMode::kReadDirect, OpenMode::kReadWrite, OpenMode::kCreate})
    EXPECT_TRUE(refuses(open("data/link", mode), "data/link"));
  EXPECT_EQ(open("data/link", OpenMode::kCreateExclusive).error().code, ErrorCode::kAlreadyExists);
}

TEST_P(RootLinks, NoCallFollowsAUsersLinkToRootsDirectory) {
  add_link("data/link", at("private"));
  const std::string own = at("data/own");
  const std::string link = at("data/link");

  const std::map<std::string, Status> calls = {
      {"open", open("data/link/file")},
      {"create", open("data/link/new", OpenMode::kCreateExclusive)},
      {"list", files().list(link).status()},
      {"list with a slash", files().list(link + "/").status()},
      {"rename from", files().rename(link + "/file", own)},
      {"rename to", files().rename(own, link + "/file")},
      {"link from", files().link(link + "/file", at("data/new"))},
      {"link to", files().link(own, link + "/new")},
      {"unlink", files().unlink(link + "/file")},
      {"make_directory", files().make_directory(link + "/new")},
      {"remove_directory", files().remove_directory(link + "/empty")},
      {"sync_directory", files().sync_directory(link)},
      {"restrict_directory", restrict_directory(link, 0700)},
  };

  for (const auto& [name, status] : calls)
    EXPECT_TRUE(refuses(status, "data/link")) << name;
  EXPECT_EQ(files().list(at("private"))->size(), 2U);
}

TEST_P(RootLinks, AUsersDanglingLinkCreatesNothing) {
  add_link("data/.lock", "../private/new");

  EXPECT_EQ(open("data/.lock").error().code, ErrorCode::kNotFound);
  EXPECT_TRUE(refuses(open("data/.lock", OpenMode::kCreate), "data/.lock"));
  EXPECT_FALSE(fs::exists(at("private/new")));
}

TEST_P(RootLinks, TheOwnerAtTheEndOfAChainDecides) {
  add_link("data/of-root", "../private/file", kRoot);
  add_link("data/to-roots-link", "of-root");
  add_link("data/to-own-link", "to-roots-link");
  add_link("data/through-own", "../data/../private/file");
  add_file("data/of-other", kOtherUser);
  add_link("data/to-other", "of-other");

  EXPECT_TRUE(refuses(open("data/to-own-link"), "data/to-roots-link"));
  for (const char* link : {"data/to-roots-link", "data/through-own", "data/to-other"})
    EXPECT_TRUE(refuses(open(link), link));
}

TEST_P(RootLinks, ADirectoryOfRootThatOthersCanWriteIsNotTrusted) {
  for (const unsigned mode : {0775U, 0757U, 01777U}) {
    const std::string name = "shared" + std::to_string(mode);
    add_directory(name, kRoot, mode);
    add_link(name + "/link", "../private/file");

    EXPECT_TRUE(refuses(open(name + "/link"), name + "/link"));
  }
}

TEST_P(RootLinks, ARelativePathIsCheckedToo) {
  add_link("data/link", "../private");

  expect_in_child([&] {
    fs::current_path(at("data"));
    return !files().unlink("link/file").ok() && !files().list("link").ok() &&
           files().unlink("own").ok();
  });
}

TEST_P(RootLinks, AUsersLinkToItsOwnFilesIsFollowedBelowAPrivateParent) {
  fs::permissions(at("private"), fs::perms(0700));
  add_directory("private/disk", kService);
  add_file("private/disk/of-root", kRoot);
  add_link("data/directory", at("private/disk/"));
  add_link("data/file", "own");

  EXPECT_TRUE(reaches(at("data/file"), "data/own"));
  EXPECT_TRUE(reaches(at("data/directory/of-root"), "private/disk/of-root"));
  EXPECT_TRUE(reaches(at("data/directory/../file"), "private/file"));
  EXPECT_OK(use("data/directory"));
}

TEST_P(RootLinks, RootsOwnLinksAreFollowed) {
  add_link("data/directory", "../private", kRoot);
  add_link("data/dangling", "../private/created", kRoot);

  EXPECT_OK(use("data/directory"));
  EXPECT_OK(open("data/dangling", OpenMode::kCreate));
  EXPECT_TRUE(fs::exists(at("private/created")));
}

TEST_P(RootLinks, ALinkThatOnlyRootCanHavePlacedIsFollowed) {
  add_link("private/unpacked", "file");

  EXPECT_TRUE(reaches(at("private/unpacked"), "private/file"));
}

TEST_P(RootLinks, ARefusedLinkCanBeRenamedAndRemoved) {
  add_link("data/link", "../private/file");

  EXPECT_OK(files().rename(at("data/link"), at("data/renamed")));
  EXPECT_OK(files().unlink(at("data/renamed")));
  EXPECT_TRUE(fs::exists(at("private/file")));
}

TEST_P(RootLinks, BadPathsFailAsInTheKernel) {
  add_link("data/loop", "loop");
  add_link("data/file", "own");

  EXPECT_EQ(open("data/loop").error().sys_errno, ELOOP);
  EXPECT_EQ(open("data/file/").error().sys_errno, ENOTDIR);
  EXPECT_EQ(files().unlink(at("data/own/a")).error().sys_errno, ENOTDIR);
  EXPECT_EQ(files().unlink(at("data/none/a")).error().code, ErrorCode::kNotFound);
  EXPECT_EQ(files().unlink("").error().code, ErrorCode::kNotFound);
  EXPECT_EQ(files().make_directory(at("data/.")).error().code, ErrorCode::kAlreadyExists);
}

TEST_P(RootLinks, OnlyRootCanNameAFileByItsDescriptor) {
  const UniqueFd file(::open(at("data/own").c_str(), O_RDONLY | O_CLOEXEC));
  const UniqueFd directory(::open(at("data").c_str(), O_RDONLY | O_CLOEXEC));
  const std::string of_file = "/proc/self/fd/" + std::to_string(file.get());
  add_link("data/link", of_file);
  fs::create_hard_link(at("data/own"), at("data/kept"));
  fs::remove(at("data/own"));

  EXPECT_TRUE(reaches(of_file, "data/kept"));
  EXPECT_TRUE(reaches("/proc/self/fd/" + std::to_string(directory.get()) + "/kept", "data/kept"));
  EXPECT_TRUE(refuses(open("data/link"), "data/link"));
}

TEST_P(RootLinks, TheRuleHoldsUnderASeccompFilter) {
  add_link("data/link", "../private/file");

  expect_in_child([&] {
    refuse_call(SYS_openat2, EPERM);
    return refuses(open("data/link"), "data/link") && use("data").ok() && use("private").ok();
  });
}

TEST_P(RootLinks, RootsOwnDirectoriesNeedNoDescriptor) {
  expect_in_child([&] {
    const rlimit none{0, 0};
    return ::setrlimit(RLIMIT_NOFILE, &none) == 0 &&
           files().rename(at("private/file"), at("private/renamed")).ok() &&
           files().unlink(at("private/renamed")).ok();
  });
}

TEST_P(RootLinks, AProcessThatHasGivenUpRootFollowsEveryLink) {
  add_link("data/link", "../private");

  expect_in_child([&] { return ::setuid(kService) == 0 && files().list(at("data/link")).ok(); });
}

TEST_P(RootLinks, RootOfAUsersNamespaceFollowsALinkOfTheMachinesRoot) {
  add_link("link", "data", kRoot);

  expect_in_namespace_of(kService, [&] { return open("link/own").ok(); });
}

TEST_P(RootLinks, TheRuleHoldsInANamespaceOfTheMachinesRoot) {
  add_link("data/link", "../private/file");

  expect_in_namespace_of(kRoot, [&] { return bool(refuses(open("data/link"), "data/link")); });
}

INSTANTIATE_TEST_SUITE_P(InheritOwnership, RootLinks, ::testing::Bool());

}  // namespace
}  // namespace oncelog::root_links_test
