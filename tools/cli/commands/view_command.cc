// `oncelog view`: a partition as a picture that explains itself.
#include <memory>
#include <string>

#include "oncelog/inspect.h"
#include "oncelog/verify.h"

#include "tools/cli/view/page.h"
#include "tools/cli/view/picture.h"
#include "tools/common/commands.h"
#include "tools/common/html/page.h"
#include "tools/common/partition/partition.h"
#include "tools/common/partition/reader_io.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct ViewArguments {
  std::string directory;
  std::string page = "log.html";
};

Result<std::string> render_page(const ReaderIo& io, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const VerifyReport verified, verify_partition(*io.files, directory));
  ONCELOG_TRY_ASSIGN(const auto loaded, PartitionInspector::open(*io.files, directory));
  ONCELOG_TRY_ASSIGN(const LsoExplanation lso, loaded.explain_lso());
  ONCELOG_TRY_ASSIGN(const Picture picture, make_picture(*io.files, loaded));
  print_notes(loaded.directory());
  CoordinatorView coordinator(*io.files, {loaded.directory().data_dir});
  return view_page(picture, {loaded, verified, lso, io.io->clock().wall_ms(),
                             coordinator.diagnose(loaded.directory(), lso),
                             RemotePart::read(*io.files, loaded)});
}

/// Starts again if a concurrent writer deletes a segment.
Result<std::string> make_page(const ReaderIo& io, const std::string& directory) {
  const Progress progress(text("reading {}", directory));
  constexpr int kAttemptsMax = 20;
  for (int attempt = 1;; ++attempt) {
    auto page = render_page(io, directory);
    if (page.ok() || page.error().code != ErrorCode::kNotFound || attempt == kAttemptsMax)
      return page;
  }
}

int run(const ViewArguments& arguments) {
  const auto io = reader_io();
  if (!io.ok()) return fail(io.error());
  const auto page = make_page(*io, arguments.directory);
  if (!page.ok()) return fail(page.error());
  const Status written = html::write_page(*page, arguments.page);
  if (!written.ok()) return fail(written.error());
  print_line("{}", arguments.page);
  return kExitFine;
}

}  // namespace

void add_view(Cli& cli) {
  const auto arguments = std::make_shared<ViewArguments>();
  cli.add("view",
          "Render a partition as an interactive HTML page.\n"
          "The self-contained page shows segments, each producer's batches, transactions,\n"
          "the last stable offset, corruption, snapshots and checkpoints, and lists the\n"
          "segments in the bucket of tiered storage. Read-only.\n"
          "\n"
          "To get a partition with a hanging transaction, run this in the source tree:\n"
          "  oncelog script docs/examples/view_sample.jsonl --dir sample",
          "oncelog view /var/lib/kafka/data/orders-0 -o orders.html")
      .path("DIR", arguments->directory, "partition directory")
      .text("-o,--output", arguments->page, "output file (default: log.html)")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
