// Applies directory changes, makes them durable, and decides which survive a power loss.
#include "storage/sim/names.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace oncelog::sim {
namespace {

void set_name(Names::Tree& tree, const NameEdit& edit) {
  std::shared_ptr<Names::Directory>& directory = tree[edit.directory];
  if (!directory) {
    directory = std::make_shared<Names::Directory>();
  } else if (directory.use_count() > 1) {
    directory = std::make_shared<Names::Directory>(*directory);
  }
  if (edit.after == kNoInode) {
    directory->erase(edit.name);
  } else {
    (*directory)[edit.name] = edit.after;
  }
}

void add_reachable(const Names::Tree& tree, std::set<InodeId>& reached) {
  std::vector<InodeId> to_visit{kRootInode};
  std::set<InodeId> seen{kRootInode};
  while (!to_visit.empty()) {
    const InodeId here = to_visit.back();
    to_visit.pop_back();
    reached.insert(here);
    const auto* const directory = tree.find(here);
    if (directory == nullptr) continue;
    for (const auto& [name, inode] : **directory) {
      if (seen.insert(inode).second) to_visit.push_back(inode);
    }
  }
}

}  // namespace

Names::Names() {
  add_directory(kRootInode);
}

std::int64_t Names::link_count(InodeId inode) const {
  const std::int64_t* const found = links_.find(inode);
  return found == nullptr ? 0 : *found;
}

std::vector<InodeId> Names::named() const {
  std::vector<InodeId> out;
  for (const auto& [inode, count] : links_)
    out.push_back(inode);
  if (pending_.empty()) return out;
  for (const auto& [id, directory] : durable_) {
    for (const auto& [name, inode] : *directory)
      out.push_back(inode);
  }
  for (const NameChange& change : pending_) {
    for (const NameEdit& edit : change.edits)
      out.insert(out.end(), {edit.before, edit.after});
  }
  std::sort(out.begin(), out.end());
  return out;
}

InodeId Names::parent_of(InodeId directory) const {
  // Every walk up ends here, and a search for the root would visit every entry of the disk.
  if (directory == kRootInode) return kNoInode;
  for (const auto& [id, names] : live_) {
    for (const auto& [name, inode] : *names) {
      if (inode == directory) return id;
    }
  }
  return kNoInode;
}

bool Names::is_durable(InodeId inode) const {
  for (; inode != kRootInode && inode != kNoInode && !pending_.empty(); inode = parent_of(inode)) {
    for (const NameChange& change : pending_) {
      const bool named = std::any_of(change.edits.begin(), change.edits.end(),
                                     [inode](const NameEdit& edit) { return edit.after == inode; });
      if (named) return false;
    }
  }
  return true;
}

void Names::add_directory(InodeId inode) {
  const auto empty = std::make_shared<Directory>();
  live_[inode] = empty;
  durable_[inode] = empty;
}

void Names::change(NameChange change) {
  for (const NameEdit& edit : change.edits) {
    if (edit.before != kNoInode && --links_[edit.before] == 0) links_.erase(edit.before);
    if (edit.after != kNoInode) ++links_[edit.after];
    set_name(live_, edit);
  }
  pending_.push_back(std::move(change));
}

std::uint64_t Names::last_change_of(InodeId inode) const {
  std::uint64_t last = kNoSequence;
  for (const NameChange& change : pending_) {
    for (const NameEdit& edit : change.edits) {
      if (edit.directory == inode || edit.before == inode || edit.after == inode)
        last = change.sequence;
    }
  }
  return last;
}

void Names::persist(const std::function<bool(const NameChange&)>& chosen) {
  std::vector<bool> kept(pending_.size());
  std::set<std::pair<InodeId, std::string_view>> forced;
  for (std::size_t i = pending_.size(); i-- > 0;) {
    const NameChange& change = pending_[i];
    kept[i] = chosen(change);
    for (const NameEdit& edit : change.edits) {
      if (forced.count({edit.directory, edit.name}) != 0) kept[i] = true;
    }
    if (!kept[i]) continue;
    for (const NameEdit& edit : change.edits)
      forced.insert({edit.directory, edit.name});
  }
  std::vector<NameChange> rest;
  for (std::size_t i = 0; i < pending_.size(); ++i) {
    if (!kept[i]) {
      rest.push_back(std::move(pending_[i]));
      continue;
    }
    for (const NameEdit& edit : pending_[i].edits)
      set_name(durable_, edit);
  }
  pending_ = std::move(rest);
}

void Names::persist_through(std::uint64_t sequence) {
  persist([&](const NameChange& change) { return change.sequence <= sequence; });
}

void Names::persist_directory(InodeId directory) {
  persist([&](const NameChange& change) { return change.edits.back().directory == directory; });
}

void Names::persist_name(InodeId directory, const std::string& name) {
  persist([&](const NameChange& change) {
    return std::any_of(change.edits.begin(), change.edits.end(), [&](const NameEdit& edit) {
      return edit.directory == directory && edit.name == name;
    });
  });
}

void Names::power_cut(const PowerLossPlan& plan) {
  if (plan.any_subset && plan.metadata == MetadataMode::kStrict) {
    persist([&](const NameChange&) {
      const std::uint64_t roll = plan.random->below(100);
      if (roll < plan.newest_percent) return true;
      if (roll < plan.newest_percent + plan.oldest_percent) return false;
      return plan.random->percent(50);
    });
  } else {
    persist_through(plan.kept_through);
  }
  restart();
}

void Names::lose_changes(const std::function<bool(const NameChange&)>& chosen) {
  std::set<std::pair<InodeId, std::string_view>> stale;
  for (const NameChange& change : pending_) {
    const bool is_lost =
        chosen(change) || std::ranges::any_of(change.edits, [&](const NameEdit& edit) {
          return stale.contains({edit.directory, edit.name});
        });
    for (const NameEdit& edit : change.edits) {
      if (is_lost) {
        stale.insert({edit.directory, edit.name});
      } else {
        set_name(durable_, edit);
      }
    }
  }
  restart();
}

void Names::restart() {
  pending_.clear();
  live_ = durable_;
  drop_unreachable();
  links_.clear();
  for (const auto& [id, directory] : live_) {
    for (const auto& [name, inode] : *directory)
      ++links_[inode];
  }
}

void Names::drop_unreachable() {
  std::set<InodeId> reached;
  add_reachable(live_, reached);
  add_reachable(durable_, reached);
  for (const NameChange& change : pending_) {
    for (const NameEdit& edit : change.edits)
      reached.insert({edit.directory, edit.before, edit.after});
  }
  const auto unreached = [&](const auto& entry) { return reached.count(entry.first) == 0; };
  for (const auto& [id, directory] : live_) {
    if (reached.count(id) == 0) durable_.erase(id);
  }
  live_.erase_if(unreached);
}

}  // namespace oncelog::sim
