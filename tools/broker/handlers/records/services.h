// The parts of the broker that Produce, Fetch and the offset lookups use.
#pragma once

#include "tools/broker/authorization/access.h"
#include "tools/broker/coordination/coordination.h"
#include "tools/broker/handlers/records/fetch_session.h"
#include "tools/broker/node/node.h"
#include "tools/broker/requests/copied_records.h"
#include "tools/broker/requests/disk_backlog.h"
#include "tools/broker/requests/held_files.h"
#include "tools/broker/requests/rejection_log.h"

namespace oncelog::tools::broker {

/// THREADS  Produce and Fetch run on any loop. Of `Node`, they use only the options and the lookups
/// of partitions there.
class RecordServices : public virtual Node {
 public:
  virtual Coordination& coordination() = 0;
  virtual const HeldFiles& held_files() const = 0;
  virtual const CopiedRecords& copied_records() const = 0;
  /// A budget of its own, so that readers of the bucket do not shorten the pages of others.
  virtual const CopiedRecords& remote_records() const = 0;
  /// The same for the last bytes of segment files.
  virtual const CopiedRecords& copied_remainders() const = 0;
  virtual RejectionLog& rejections() = 0;
  virtual DiskBacklog& backlog() = 0;
  virtual FetchSessions& fetch_sessions() = 0;
  virtual Access access(const RequestContext& context) = 0;
};

}  // namespace oncelog::tools::broker
