// Compares the C API with the public C++ headers. A C++ function counts as covered if a comment in
// the C headers cites it and the C sources call it.
#include <filesystem>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/c/headers.h"

namespace oncelog::test::c {
namespace {

using Names = std::set<std::string>;

struct Omission {
  Names names;  ///< of headers, functions or options
  const char* reason;
};

/// The parts of the C++ API that C deliberately lacks. docs/reference/c-api.md#only-in-c summarises
/// them.
std::vector<Omission> omissions() {
  return {
      {{"file_system.h", "forwarding_io.h", "io.h", "io_queue.h", "journal_view.h",
        "StoreOptions::io", "ReadOnlyOptions::io", "CopyOptions::source_files"},
       "custom I/O is a set of classes to derive from; ONCELOG_IO selects the system's backend"},
      {{"object_store.h"},
       "a custom bucket is a class to derive from; C names a bucket by its URL"},
      {{"Log::file_end", "Log::file_bytes_from", "Log::intact_start", "Log::try_fetch",
        "FetchRequest::convert_legacy", "FetchRequest::stop_at_file_end"},
       "oncelog_log_fetch_async serves these purposes"},
      {{"inspect.h", "internal_topics.h", "partition_files.h", "transaction_log.h",
        "find_partition", "verify_meta_properties", "VerifyOptions::on_progress", "relabel_batch",
        "verify_remote_log", "read_remote_manifest", "read_manifest_copy",
        "ReadOnlyStore::group_offsets"},
       "these exist for the commands of the oncelog program; C reads with a read-only store"},
      {{"Store::renew_remote_heartbeat", "read_remote_heartbeat", "Log::remote_owner"},
       "these exist for the broker and its restore; C compares the writer_epoch of a listed log"},
      {{"NewLog::is_new"}, "it only saves a wait for the bucket, as a generated topic id does"},
      {{"transaction_recovery.h"}, "this exists for `oncelog recover`; C opens a backend instead"},
      {{"segment_repair.h"}, "this exists for the broker; C can copy a whole replica instead"},
      {{"state_file.h"}, "this exists for the broker's own files, and needs custom I/O"},
      {{"log_settings.h"}, "this exists for a broker that has its own copy of the settings"},
      {{"bucket_history.h"}, "this exists for the broker and `oncelog remote adopt`"},
      {{"bucket_ownership.h"}, "this exists for the broker, and needs its heartbeat"},
      {{"stall_detector.h", "Log::partial_state", "TransactionCoordinator::summarize"},
       "these exist for the broker's monitoring; C has oncelog_store_metrics and the full forms"},
      {{"Store::metrics"}, "oncelog_store_metrics returns the Prometheus text instead"},
      {{"ProducerOptions::reopen"}, "a C handle belongs to one store; open a new producer instead"},
      {{"apply_repair"}, "oncelog_repair plans again under the lock, so no plan is kept"},
      {{"decode_control_type", "read_records", "validate", "apply_config", "delete_remote_log",
        "Backend::close", "Log::set_options", "Log::append_record"},
       "variants or steps of functions that C has"},
  };
}

Names omitted_names() {
  Names names;
  for (const Omission& omission : omissions())
    names.insert(omission.names.begin(), omission.names.end());
  return names;
}

/// The names that one header declares.
struct Declarations {
  Names functions;  ///< all that can fail, and all methods of the engine's handles
  Names asynchronous;
  Names options;
};

/// Relies on clang-format: classes start in column 0, and their members in column 2.
class HeaderReader {
 public:
  Declarations read(const std::string& header) {
    std::istringstream lines(header);
    std::string statement;
    for (std::string line; std::getline(lines, line);) {
      line = line.substr(0, line.find("//"));
      line.erase(line.find_last_not_of(' ') + 1);
      if (line.empty() || line.starts_with('#') || enter_or_leave_class(line)) continue;
      statement += line;
      if (!line.ends_with(';') && !line.ends_with('{') && !line.ends_with('}')) continue;
      if (is_public_) add(statement);
      statement.clear();
    }
    return found_;
  }

 private:
  bool enter_or_leave_class(const std::string& line) {
    static const std::regex start(R"((?:class|struct) (?:\[\[nodiscard\]\] )?(\w+).* \{)");
    if (std::smatch match; std::regex_match(line, match, start)) {
      owner_ = match[1].str() + "::";
      is_public_ = line.starts_with("struct");
    } else if (line == "};") {
      owner_.clear();
      is_public_ = true;
    } else if (line == " public:" || line == " private:") {
      is_public_ = line == " public:";
    } else {
      return false;
    }
    return true;
  }

  void add(const std::string& statement) {
    static const Names handles{
        "Consumer::",    "Log::",           "OffsetStore::", "Producer::",
        "ReadOnlyLog::", "ReadOnlyStore::", "Store::",       "TransactionCoordinator::"};
    static const std::regex function(R"(^(?:  )?(?:static )?(\w[^(=]*?) +([a-z_]+)\()");
    static const std::regex field(R"(^  \w[^=]* ([a-z_]+)(?: =.*)?;$)");
    static const std::regex callback(R"([ >](done|ready)\);)");
    std::smatch match;
    if (std::regex_search(statement, match, function)) {
      const std::string type = match[1];
      const bool can_fail = type == "Status" || type.starts_with("Result<");
      if (!can_fail && !handles.contains(owner_)) return;
      found_.functions.insert(owner_ + match[2].str());
      if (std::regex_search(statement, callback))
        found_.asynchronous.insert(owner_ + match[2].str());
    } else if (has_options() && std::regex_search(statement, match, field)) {
      found_.options.insert(owner_ + match[1].str());
    }
  }

  /// The names of LogOptions come from `apply_config`, and a builder's options have other names.
  bool has_options() const {
    if (owner_ == "LogOptions::" || owner_ == "RecordBatchOptions::") return false;
    return owner_.ends_with("Options::") || owner_.ends_with("Request::") ||
           owner_ == "OffsetCommit::" || owner_ == "EndTransaction::" ||
           owner_ == "InitProducer::" || owner_ == "NewLog::";
  }

  Declarations found_;
  std::string owner_;  // "Class::", or empty
  bool is_public_ = true;
};

std::string last_word(const std::string& name) {
  return name.substr(name.rfind(':') + 1);
}

bool has_word(const std::string& text, const std::string& word) {
  for (std::size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
    const char next = text[at + word.size()];
    if (next != '_' && (next < 'a' || next > 'z')) return true;
  }
  return false;
}

class CParity : public ::testing::Test {
 protected:
  CParity() {
    for (const char* const layer : {"storage", "recovery", "txn"}) {
      for (const auto& entry :
           std::filesystem::directory_iterator(docs::repository() / layer / "include/oncelog"))
        read_header(entry.path());
    }
  }

  void read_header(const std::filesystem::path& path) {
    const std::string name = path.filename();
    headers_.insert(name);
    // The methods of Result and Status return those types too.
    if (!name.ends_with(".h") || name == "result.h" || omitted_.contains(name)) return;
    Declarations found = HeaderReader().read(docs::text_of(path));
    cpp_.functions.merge(found.functions);
    cpp_.asynchronous.merge(found.asynchronous);
    cpp_.options.merge(found.options);
  }

  bool has_function(const std::string& name) const {
    return has_word(c_headers_, "oncelog::" + name) && c_sources_.contains(last_word(name) + "(");
  }

  /// Whether the sources set the option as `options.name` or in a designated initialiser.
  bool has_option(const std::string& name) const {
    const std::string field = "." + last_word(name);
    return has_word(c_sources_, "options" + field) || c_sources_.contains(field + " =") ||
           c_sources_.contains(field + ",");
  }

  /// Whether a declaration that cites the function, or the next one, is an `_async` one.
  bool has_asynchronous_form(const std::string& name) const {
    const std::string declaration = "\noncelog_error* ";
    const std::string citation = "oncelog::" + name;
    for (std::size_t at = c_headers_.find(citation); at != std::string::npos;
         at = c_headers_.find(citation, at + 1)) {
      if (!has_word(c_headers_.substr(at, citation.size() + 1), citation)) continue;
      std::vector<std::string> following =
          docs::all_between(c_headers_.substr(at), declaration, "(");
      following.resize(2);
      if (following[0].ends_with("_async") || following[1].ends_with("_async")) return true;
    }
    return false;
  }

  const Names omitted_ = omitted_names();
  const std::string c_headers_ = c_headers();
  const std::string c_sources_ = text_of_folder("txn/c");
  Names headers_;
  Declarations cpp_;
};

TEST(CParityReader, FindsPublicFunctionsAndOptions) {
  const Declarations found = HeaderReader().read(R"(
struct ScrubOptions {
  Offset from = 0;  ///< start(here)
  std::function<bool(std::int64_t bytes)> on_read = nullptr;
};
class Log {
 public:
  Log(const Log&) = delete;
  static Result<std::shared_ptr<Log>> open(
      const std::string& path);
  const TopicPartition& name() const { return name_; }
  void flush(int count,
             std::function<void(Status)> done);

 private:
  Status hidden();
};
std::string to_string(const Log& log);
Status validate(const Log& log);
)");

  EXPECT_EQ(found.functions, (Names{"Log::open", "Log::name", "Log::flush", "validate"}));
  EXPECT_EQ(found.asynchronous, Names{"Log::flush"});
  EXPECT_EQ(found.options, (Names{"ScrubOptions::from", "ScrubOptions::on_read"}));
}

TEST_F(CParity, EveryFunctionIsInCOrDeliberatelyOmitted) {
  ASSERT_GT(cpp_.functions.size(), 100U);
  for (const std::string& name : cpp_.functions) {
    EXPECT_NE(has_function(name), omitted_.contains(name))
        << name << ": cite it in a C header, or list it in omissions(), but not both";
  }
}

TEST_F(CParity, EveryAsynchronousFunctionHasAnAsynchronousForm) {
  ASSERT_GT(cpp_.asynchronous.size(), 10U);
  for (const std::string& name : cpp_.asynchronous) {
    EXPECT_TRUE(omitted_.contains(name) || has_asynchronous_form(name)) << name;
  }
}

TEST_F(CParity, EveryOptionCanBeSetOrIsDeliberatelyOmitted) {
  ASSERT_GT(cpp_.options.size(), 50U);
  for (const std::string& name : cpp_.options) {
    EXPECT_TRUE(omitted_.contains(name) || has_option(name)) << name;
  }
}

TEST_F(CParity, EveryOmissionStillExistsInCpp) {
  for (const Omission& omission : omissions()) {
    for (const std::string& name : omission.names) {
      EXPECT_TRUE(headers_.contains(name) || cpp_.functions.contains(name) ||
                  cpp_.options.contains(name))
          << name << ": " << omission.reason;
    }
  }
}

}  // namespace
}  // namespace oncelog::test::c
