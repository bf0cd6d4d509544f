// `oncelog view`: a partition as a picture that explains itself.
#include <memory>
#include <string>

#include "recovery/inspect/explain_lso.h"
#include "recovery/inspect/verify.h"
#include "tools/commands/commands.h"
#include "tools/common/html/page.h"
#include "tools/common/system_files.h"
#include "tools/common/text.h"
#include "tools/partition/loaded_partition.h"
#include "tools/view/page.h"
#include "tools/view/picture.h"

namespace oncelog::tools {
namespace {

struct ViewArguments {
  std::string directory;
  std::string page = "log.html";
};

Result<std::string> make_page(Io& io, const std::string& directory) {
  FileSystem& files = io.files();
  ONCELOG_TRY_ASSIGN(const Partition partition, find_partition(files, directory));
  print_notes(partition);
  return look_again(files, partition, [&](const Partition& now) -> Result<std::string> {
    ONCELOG_TRY_ASSIGN(const VerifyReport verified,
                       verify_partition(files, now.directory, now.facts));
    ONCELOG_TRY_ASSIGN(const LoadedPartition loaded, load_partition(files, now, {}));
    ONCELOG_TRY_ASSIGN(const LsoExplanation lso,
                       explain_last_stable_offset(files, loaded.log, loaded.high_watermark));
    ONCELOG_TRY_ASSIGN(const Picture picture, make_picture(files, loaded));
    return view_page(picture, {loaded, verified, lso, io.clock().wall_ms()});
  });
}

int run(const ViewArguments& arguments) {
  const auto io = system_io();
  if (!io.ok()) return fail(io.error());
  const auto page = make_page(**io, arguments.directory);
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
          "Draw a partition as one HTML page that needs nothing else: segments to scale, the\n"
          "batches of each producer, transactions as spans, what readers may see, damage,\n"
          "snapshots and checkpoints. It can be zoomed, and a click tells what lies there.\n"
          "Read-only.",
          "oncelog view /var/lib/kafka/data/orders-0 -o orders.html")
      .path("DIR", arguments->directory, "partition directory")
      .text("-o,--output", arguments->page, "the page; log.html when not given")
      .action([arguments] { return run(*arguments); });
}

}  // namespace oncelog::tools
