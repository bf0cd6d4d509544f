// Text around the drawing, and the drawing's data.
#include "tools/cli/view/page.h"

#include <algorithm>
#include <utility>

#include "storage/base/base64.h"
#include "tools/cli/view/page_source.h"
#include "tools/common/html/page.h"
#include "tools/common/json.h"
#include "tools/common/partition/lso_json.h"
#include "tools/common/text.h"
#include "tools/common/times.h"

namespace oncelog::tools {
namespace {

using html::element;
using html::escaped;

constexpr std::size_t kFindingsMax = 200;
constexpr std::size_t kOpenShownMax = 50;
constexpr std::size_t kRemoteShownMax = 1000;

Json columns_json(std::span<const std::string_view> columns) {
  Json::Array out;
  for (const std::string_view column : columns)
    out.emplace_back(column);
  return out;
}

Json lanes_json(const Picture& picture) {
  Json::Array out;
  for (const PictureLane& lane : picture.lanes) {
    out.push_back(Json::object({{"name", lane.name},
                                {"producerId", lane.producer_id},
                                {"batchRows", lane.batch_rows},
                                {"txnRows", lane.txn_rows},
                                {"batchData", encode_base64(lane.batch_data)},
                                {"txnData", encode_base64(lane.txn_data)}}));
  }
  return out;
}

Json segments_json(const Picture& picture, Offset origin) {
  Json::Array out;
  for (const PictureSegment& segment : picture.segments) {
    out.push_back(Json::object({{"file", segment.file},
                                {"base", segment.base_offset - origin},
                                {"next", segment.next_offset - origin},
                                {"begin", segment.begin},
                                {"bytes", segment.bytes},
                                {"batches", segment.batches},
                                {"records", segment.records},
                                {"largestTimestamp", segment.largest_timestamp}}));
  }
  return out;
}

/// Verification tells damage from a tail that was never acknowledged.
Json holes_json(const Picture& picture, const VerifyReport& verified) {
  Json::Array out;
  for (const PictureHole& hole : picture.holes) {
    const PictureSegment& segment = picture.segments[hole.segment];
    const auto found =
        std::find_if(verified.findings.begin(), verified.findings.end(), [&](const auto& finding) {
          return finding.file == segment.file && finding.position == hole.begin - segment.begin;
        });
    const bool told = found != verified.findings.end();
    out.push_back(Json::object({{"begin", hole.begin},
                                {"end", hole.end},
                                {"damaged", told && found->severity == Severity::kError},
                                {"what", told ? found->what : "no valid batches"}}));
  }
  return out;
}

/// Those that bound what readers see are lines across the picture; others lie in a row of their
/// own.
bool is_small(const PictureMark& mark) {
  return mark.kind == "snapshot" || mark.kind == "epoch" || mark.kind == "recoveryPoint" ||
         mark.kind == "sidecar";
}

Json marks_json(const Picture& picture, Offset origin) {
  Json::Array out;
  for (const PictureMark& mark : picture.marks) {
    out.push_back(Json::object({{"kind", mark.kind},
                                {"name", mark.name},
                                {"offset", mark.offset - origin},
                                {"at", mark.at},
                                {"small", is_small(mark)}}));
  }
  return out;
}

/// Offsets as text: they are put into commands, and may be beyond what a script counts exactly.
Json open_json(const Picture& picture, const ViewFacts& facts) {
  Json::Array out;
  for (std::size_t i = 0; i < facts.lso.open.size(); ++i) {
    const OpenTxnDetails& txn = facts.lso.open[i];
    Json one = open_txn_json(txn, facts.diagnoses.at(i), facts.now_ms);
    one.set("firstOffset", std::to_string(txn.first_offset));
    one.set("lastOffset", std::to_string(std::max(txn.last_offset, txn.first_offset)));
    const auto place =
        std::find_if(picture.open.begin(), picture.open.end(),
                     [&](const auto& open) { return open.producer_id == txn.producer_id; });
    const bool drawn = place != picture.open.end();
    one.set("begin", drawn ? place->begin : -1);
    one.set("lane", drawn ? place->lane : 0);
    one.set("sharesLane", drawn && picture.lanes[place->lane].producers != 1);
    out.push_back(std::move(one));
  }
  return out;
}

std::string data_script(const Picture& picture, const ViewFacts& facts) {
  const Offset origin = picture.segments.empty() ? 0 : picture.segments.front().base_offset;
  const Json data = Json::object({{"directory", facts.loaded.directory().path},
                                  {"origin", std::to_string(origin)},
                                  {"bytes", picture.bytes},
                                  {"held", facts.lso.last_stable < facts.lso.high_watermark},
                                  {"batchColumns", columns_json(kBatchColumns)},
                                  {"txnColumns", columns_json(kTxnColumns)},
                                  {"segments", segments_json(picture, origin)},
                                  {"holes", holes_json(picture, facts.verified)},
                                  {"marks", marks_json(picture, origin)},
                                  {"lanes", lanes_json(picture)},
                                  {"open", open_json(picture, facts)}});
  std::string out = "<script type=\"application/json\" id=\"data\">";
  for (const char c : to_text(data)) {
    if (c == '<') {
      out += "\\u003c";  // no text ends the element
    } else {
      out += c;
    }
  }
  return out + "</script>";
}

std::string size_text(std::int64_t bytes) {
  const std::array<const char*, 4> units{"bytes", "KiB", "MiB", "GiB"};
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; value >= 1024 && unit + 1 < units.size(); ++unit)
    value /= 1024;
  return unit == 0 ? text("{} {}", bytes, units[0]) : text("{:.1f} {}", value, units[unit]);
}

std::string facts_line(const Picture& picture, const ViewFacts& facts) {
  const LsoExplanation& lso = facts.lso;
  const std::int64_t errors =
      std::count_if(facts.verified.findings.begin(), facts.verified.findings.end(),
                    [](const auto& finding) { return finding.severity == Severity::kError; });
  const std::string verdict = errors == 0 ? "<span class=\"verdict good\">no errors</span>"
                                          : text("<span class=\"verdict bad\">{} {}</span>", errors,
                                                 errors == 1 ? "error" : "errors");
  const std::string held = lso.last_stable == lso.high_watermark
                               ? std::string("no records held back")
                               : text("read_committed consumers stop at {}, {} before the end",
                                      lso.last_stable, count_text(lso.held_records, "record"));
  return "<p class=\"facts\">" +
         text("<b>{}</b> · {} in {} · {}, {} · {} · {}<br>{}",
              log_range_text(lso.log_start, lso.log_end), size_text(picture.bytes),
              count_text(picture.segments.size(), "segment"), count_text(picture.batches, "batch"),
              count_text(picture.records, "record"), count_text(picture.producers, "producer"),
              held, verdict) +
         "</p>";
}

constexpr std::string_view kChart = R"(
<div class="bar"><button id="in">Zoom in</button><button id="out">Zoom out</button>
<button id="all">Whole log</button>
<span class="hint">Drag to move, double-click to zoom in, click for details</span>
<span class="key"><span><i class="committed"></i>committed</span>
<span><i class="aborted"></i>aborted</span><span><i class="open"></i>open</span>
<span><i class="plain"></i>no transaction</span>
<span><i class="held"></i>held back</span></span></div>
<div class="chart"><canvas id="overview" aria-hidden="true"></canvas>
<canvas id="log" tabindex="0" role="img"
aria-label="Segments, producers and transactions of the log, by byte position"></canvas></div>
<noscript><p>The chart requires JavaScript. A summary follows.</p></noscript>
)";

std::string open_list(const LsoExplanation& lso, TimestampMs now_ms) {
  if (lso.open.empty()) return {};
  std::string items;
  for (std::size_t i = 0; i < lso.open.size() && i < kOpenShownMax; ++i) {
    const OpenTxnDetails& txn = lso.open[i];
    const std::string age = txn.last_timestamp == kNoTimestamp
                                ? std::string()
                                : ", last write " + span_text(now_ms - txn.last_timestamp) + " ago";
    items += text("<li><button data-open=\"{}\">producer {} from offset {}{}</button></li>", i,
                  txn.producer_id, txn.first_offset, age);
  }
  const std::size_t count = lso.open.size();
  return element("h2", text("{} open {}", count, count == 1 ? "transaction" : "transactions")) +
         "<ul class=\"list\">" + items + "</ul>";
}

/// Where a finding lies in the picture, -1 when in none of the segments.
std::int64_t place_of(const Picture& picture, const VerifyFinding& finding) {
  for (const PictureSegment& segment : picture.segments) {
    if (segment.file == finding.file)
      return segment.begin + std::max<std::int64_t>(finding.position, 0);
  }
  return -1;
}

std::string findings_list(const Picture& picture, const VerifyReport& verified) {
  std::vector<const VerifyFinding*> findings;
  findings.reserve(verified.findings.size());
  for (const VerifyFinding& finding : verified.findings)
    findings.push_back(&finding);
  std::stable_partition(findings.begin(), findings.end(),
                        [](const auto* finding) { return finding->severity == Severity::kError; });
  if (findings.empty()) return {};
  std::string items;
  for (std::size_t i = 0; i < findings.size() && i < kFindingsMax; ++i) {
    const VerifyFinding& finding = *findings[i];
    std::string line = escaped(to_string(finding));
    if (finding.severity == Severity::kError) line = "<span class=\"bad\">error</span> " + line;
    const std::int64_t at = place_of(picture, finding);
    if (at >= 0) line = text("<button data-at=\"{}\">{}</button>", at, line);
    items += element("li", line);
  }
  if (findings.size() > kFindingsMax)
    items += element("li", text("and {} more", findings.size() - kFindingsMax));
  return element("h2", "Verification findings") + "<ul class=\"list\">" + items + "</ul>";
}

std::string remote_segment_row(const RemoteSegment& segment, Offset local_start) {
  const char* const local = segment.end_offset <= local_start   ? "no"
                            : segment.base_offset < local_start ? "partly"
                                                                : "yes";
  std::string cells;
  for (const std::string& cell :
       {text("{} to {}", segment.base_offset, segment.end_offset - 1), size_text(segment.bytes),
        std::string(local),
        segment.largest_timestamp < 0 ? "none" : utc_text(segment.largest_timestamp),
        utc_text(segment.upload_ms), segment.name + ".log"})
    cells += element("td", escaped(cell));
  return element("tr", cells);
}

/// From the partition's copy of the manifest, which can be older than the bucket's.
std::string remote_section(const RemotePart& remote) {
  if (!remote.manifest) return {};
  const std::vector<RemoteSegment>& segments = remote.manifest->segments;
  std::int64_t bytes = 0;
  std::string rows;
  for (std::size_t i = 0; i < segments.size(); ++i) {
    bytes += segments[i].bytes;
    const std::size_t distance = std::min(i, segments.size() - 1 - i);
    if (distance < kRemoteShownMax / 2) {
      rows += remote_segment_row(segments[i], remote.local_start);
    } else if (i == kRemoteShownMax / 2) {
      rows += text("<tr><td colspan=\"6\">{} more</td></tr>", segments.size() - kRemoteShownMax);
    }
  }
  std::string heading = element(
      "h2", text("{} in the bucket, {}", count_text(segments.size(), "segment"), size_text(bytes)));
  if (segments.empty()) return heading;
  return heading + element("table",
                           "<tr><th>Offsets</th><th>Size</th><th>Also local</th><th>Largest "
                           "timestamp</th><th>Uploaded</th><th>Object</th></tr>" +
                               rows);
}

}  // namespace

std::string view_page(const Picture& picture, const ViewFacts& facts) {
  const PartitionDirectory& partition = facts.loaded.directory();
  const std::string title = partition.name ? to_string(*partition.name)
                                           : partition.path.substr(partition.path.rfind('/') + 1);
  std::string body = facts_line(picture, facts);
  if (facts.remote.has_history())
    body += text("<p class=\"facts\"><b>Note:</b> {}.</p>", escaped(facts.remote.note()));
  body += kChart;
  body +=
      "<div class=\"panels\"><section id=\"details\" aria-live=\"polite\">"
      "<p>Click an item to see its details.</p></section><section>";
  body += open_list(facts.lso, facts.now_ms) + findings_list(picture, facts.verified);
  body += "</section></div>" + remote_section(facts.remote) + data_script(picture, facts);
  body += element("script", kViewScript);
  return html::page(title, body, kViewStyle);
}

}  // namespace oncelog::tools
