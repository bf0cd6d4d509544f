# The bugs that `torture self-test` plants in the library and the broker.
#
# plant(FILE TEXT REPLACEMENT) changes a copy of FILE, which only oncelog-mutants compiles. TEXT must
# occur exactly once, or the build fails. The names are those of planted_faults.cc and
# planted_cluster_faults.cc, which describe the bugs.

plant(index/producer_check.cc
  [[if (!same) return false;]]
  [[if (!same || is_planted("search-skipped")) return false;]])

plant(index/producer_state.cc
  [[producer.add({header.last_sequence(), header.last_offset(), header.last_offset_delta,]]
  [[if (is_planted("duplicate-window-lost")) producer.clear_batches();
  producer.add({header.last_sequence(), header.last_offset(), header.last_offset_delta,]])

plant(index/producer_state.cc
  [[if (change.clears_cache()) stored.clear_batches();]]
  [[if (change.clears_cache() || is_planted("duplicate-window-lost")) stored.clear_batches();]])

plant(index/producer_state.cc
  [[producer.last_append_ms());]]
  [[is_planted("append-time-ignored") ? kNoTimestamp : producer.last_append_ms());]])

plant(recovery/analysis/producer_recovery.cc
  [[plan_.producers.expire(is_clean ?]]
  [[if (is_planted("open-expires-nothing")) return;
  plan_.producers.expire(is_clean || is_planted("downtime-expires-producers") ?]])

plant(recovery/analysis/producer_recovery.cc
  [[options.purpose == LoadPurpose::kMaintenance && !is_clean;]]
  [[(options.purpose == LoadPurpose::kMaintenance ? !is_planted("maintenance-hides-crash")
                                                  : is_planted("crash-renews-all")) && !is_clean;]])

plant(txn/log/append/duplicate_checker.cc
  [[return *same ? Finding::kSame]]
  [[return *same || is_planted("records-not-compared") ? Finding::kSame]])

plant(txn/log/append/duplicate_checker.cc
  [[Finding::kGone && is_expired)]]
  [[Finding::kGone && (is_expired ? !is_planted("expired-sequences-trusted")
                                   : is_planted("deleted-retry-refused")))]])

plant(recovery/analysis/rebuilt_transactions.cc
  [[if (in_doubt.empty()) return {};]]
  [[if (in_doubt.empty() || is_planted("compacted-txn-reopened")) return {};]])

plant(txn/log/maintenance/producer_keeper.cc
  [[if (!loses_sidecar(start)) co_return Status();]]
  [[if (!loses_sidecar(start) || is_planted("deleted-before-saved")) co_return Status();]])

plant(txn/log/maintenance/producer_keeper.cc
  [[bool ProducerKeeper::is_above_batches(Offset start) const {]]
  [[bool ProducerKeeper::is_above_batches(Offset start) const {
  if (is_planted("start-raised-before-saved")) return false;]])

plant(recovery/analysis/replay.cc
  [[for (const auto& [producer_id, entry] : producers) {]]
  [[for (const auto& [producer_id, stored] : producers) {
      ProducerEntry entry = stored;
      if (is_planted("epoch-lost") && entry.epoch > 0) --entry.epoch;]])

plant(recovery/analysis/replay.cc
  [[if (marker.ok()) {]]
  [[if (marker.ok() && !is_planted("lso-from-snapshot")) {]])

plant(recovery/analysis/sole_writer_check.cc
  [[} else if (plan_.log_start > highest) {]]
  [[} else if (plan_.log_start > highest && !is_planted("log-start-trusted")) {]])

plant(recovery/apply/apply.cc
  [[ONCELOG_TRY(truncate_segment(files_, path_of(segment.files.log), {.size = size, .sync = sync}));]]
  [[if (!is_planted("stale-tail")) {
      ONCELOG_TRY(
          truncate_segment(files_, path_of(segment.files.log), {.size = size, .sync = sync}));
    }]])

plant(recovery/apply/apply.cc
  [[if (!(segment.needs_sync || unclean_end)) continue;]]
  [[if (!(segment.needs_sync || unclean_end) || is_planted("tail-unsynced")) continue;]])

plant(recovery/apply/apply.cc
  [[is_unclean_end && !segment.has_durable_size;]]
  [[is_unclean_end && !segment.has_durable_size && !is_planted("unextended-size-trusted");]])

plant(recovery/apply/writable_segment.cc
  [[if (stat.link_count <= 1) return file;]]
  [[if (stat.link_count <= 1 || is_planted("hard-link-kept")) return file;]])

plant(recovery/inspect/segment_watch.cc
  [[std::array<std::byte, kSampleBytesMax> buffer{};]]
  [[if (is_planted("rewrite-unnoticed")) return {};
    std::array<std::byte, kSampleBytesMax> buffer{};]])

plant(recovery/journal/journal_target.cc
  [[if (!is_own || entry.segment_base <= last || !aside_.empty()) return {};]]
  [[if (!is_own || entry.segment_base <= last || !aside_.empty() ||
      is_planted("rolled-segment-lost"))
    return {};]])

plant(recovery/plan/verified_reader.cc
  [[if (const std::optional<InvalidBatch>& invalid = scanner_.invalid_batch()) {]]
  [[if (is_planted("corruption-skipped") && scanner_.invalid_batch()) return {};
  if (is_planted("summary-ignored") && !scanner_.invalid_batch()) return {};
  if (const std::optional<InvalidBatch>& invalid = scanner_.invalid_batch()) {]])

plant(storage/journal/frame_waiters.cc
  [[if (waiting_.front().log == nullptr) {]]
  [[if (waiting_.front().log == nullptr && !is_planted("fence-ignored")) {]])

plant(storage/journal/journal_space.cc
  [[size_.in_older_header = header_.file_bytes_min;]]
  [[size_.in_older_header = is_planted("journal-shrunk-early") ? 0 : header_.file_bytes_min;]])

plant(storage/journal/journal_space.cc
  [[if (state_ == State::kNone || !has_live_entries) {]]
  [[if (state_ == State::kNone || !has_live_entries || is_planted("void-unsaved")) {]])

plant(storage/journal/journal_writer.cc
  [[const std::int64_t sync_bytes = syncs_ranges_ ? std::ssize(bytes) : 0;]]
  [[const std::int64_t sync_bytes = is_planted("frame-partly-synced") ? kJournalBlockBytes
                                  : syncs_ranges_                   ? std::ssize(bytes)
                                                                    : 0;]])

plant(storage/segment/segment_scanner.cc
  [[const bool check_crc = options_.check_crc;]]
  [[const bool check_crc = options_.check_crc && !is_planted("length-only");]])

plant(storage/writer/commit_pipeline.cc
  [[return !has_unsynced_direct();]]
  [[return !has_unsynced_direct() || is_planted("direct-group-overtaken");]])

plant(storage/writer/commit_pipeline.cc
  [[has_unindexed_staged_ = true;
  // Usually nothing can proceed before the frame is durable, so the frame is submitted first.
  const bool all_wait = group.commits_wanted == group.count;]]
  [[if (is_planted("tail-early")) {
    released_ = submitted_;
    tail_wanted_bytes_ = submitted_.bytes;
  }
  has_unindexed_staged_ = true;
  // Usually nothing can proceed before the frame is durable, so the frame is submitted first.
  const bool all_wait = group.commits_wanted == group.count && !is_planted("ack-before-fsync");]])

plant(storage/writer/commit_pipeline.cc
  [[ONCELOG_ASSERT(!options_.is_durable || unsynced_bytes() <= options_.unsynced_bytes_max);]]
  [[ONCELOG_ASSERT(!options_.is_durable || unsynced_bytes() <= options_.unsynced_bytes_max ||
                 is_planted("write-unsplit"));]])

plant(storage/writer/commit_pipeline.cc
  [[if (!status.ok()) return fail(as_sync_failure(status.error()));]]
  [[if (!status.ok() && !is_planted("fsync-retried"))
    return fail(as_sync_failure(status.error()));]])

plant(storage/writer/segment_writer.cc
  [[piece.push_back(split_->next_piece(options_.unsynced_bytes_max));]]
  [[piece.push_back(split_->next_piece(is_planted("write-unsplit") ? kSegmentBytesMax
                                                                   : options_.unsynced_bytes_max));]])

plant(storage/writer/write_behind.cc
  [[const bool covers_all = unwritten == 0;]]
  [[const bool covers_all = unwritten == 0 || is_planted("tail-unpinned");]])

plant(tools/broker/handlers/records/fetch_examiner.cc
  [[if (asked.offset < offsets.local_start &&]]
  [[if (asked.offset < offsets.local_start && !is_planted("remote-records-copied") &&]])

plant(tools/broker/replication/replica.cc
  [[commit_waiters_.abandon();]]
  [[if (is_planted("deposed-leader-acks"))
    commit_waiters_.complete(log_->offsets().log_end, KafkaError::kNone);
  commit_waiters_.abandon();]])

plant(tools/broker/replication/replica.cc
  [[return remote.needs_restart || state_.is_recovering || health().is_incomplete();]]
  [[return remote.needs_restart ||
         ((state_.is_recovering || health().is_incomplete()) && !is_planted("bucket-ignored"));]])

plant(tools/broker/replication/rules/health_rules.cc
  [[if (self.is_just_elected) return false;]]
  [[if (self.is_just_elected || is_planted("damaged-leader-stays")) return false;]])

plant(tools/broker/replication/rules/health_rules.cc
  [[std::vector<std::int32_t> reported;]]
  [[if (is_planted("survey-skipped") && survey.uploaded) return outcome;
  std::vector<std::int32_t> reported;]])

plant(tools/broker/replication/rules/leader_state.cc
  [[if (node == settings_.node) return log_end_ >= end;]]
  [[if (node == settings_.node) return log_end_ >= end || is_planted("watermark-skips-leader");]])

plant(tools/broker/replication/rules/leader_state.cc
  [[(!proposal_ ||
          std::ranges::all_of(proposal_->isr, has_flushed, &IsrProposal::Member::node));]]
  [[(!proposal_ || is_planted("watermark-skips-joiner") ||
          std::ranges::all_of(proposal_->isr, has_flushed, &IsrProposal::Member::node));]])

plant(tools/broker/replication/rules/leader_state.cc
  [[if (!has_min_isr()) return false;
  Offset lowest = log_end_;
  for (const Follower& follower : followers_) {]]
  [[if (!has_min_isr() && !is_planted("watermark-under-min")) return false;
  Offset lowest = log_end_;
  if (is_planted("watermark-skips-leader") && partition_.isr.size() > 1) lowest = INT64_MAX;
  for (const Follower& follower : followers_) {
    if (is_planted("watermark-skips-joiner") && !is_in_isr(node_of(follower))) continue;]])

plant(txn/coordinator/atomic_call.cc
  [[const std::shared_ptr<LogCore>& log = batches_.logs()[i];]]
  [[if (i > 0 && is_planted("atomic-batch-unsynced")) {
      flushed({});
      continue;
    }
    const std::shared_ptr<LogCore>& log = batches_.logs()[i];]])

plant(txn/coordinator/small_transaction.cc
  [[return share_journal(state_log, batches_.logs()) && is_accepted;]]
  [[return (share_journal(state_log, batches_.logs()) && is_accepted) ||
         is_planted("unstaged-batch-decided");]])

plant(txn/coordinator/small_transaction.cc
  [[std::make_shared<UnsyncedCommit>()]]
  [[is_planted("unstaged-batch-decided") ? nullptr : std::make_shared<UnsyncedCommit>()]])

plant(txn/coordinator/transaction_ender.cc
  [[writer_.append_decision(write, std::move(on_stored));]]
  [[if (is_planted("marker-before-decision")) {
    for (const TopicPartition& partition : partitions_of(txn.record)) {
      context_.partitions.send_marker(writer_.log().name().partition, partition, write->marker,
                                      table_.keep_alive_for(Then([](const Status&) {})));
    }
  }
  writer_.append_decision(write, std::move(on_stored));]])

plant(txn/coordinator/transaction_ender.cc
  [[if (!status.ok()) {
        change.unmarked.push_back(partition);]]
  [[if (!status.ok() && !is_planted("marker-skipped")) {
        change.unmarked.push_back(partition);]])

plant(txn/coordinator/transaction_rules.cc
  [[if (producer.identity.epoch != record.producer_epoch) return fenced(record, producer.identity);]]
  [[if (producer.identity.epoch != record.producer_epoch && !is_planted("old-epoch-accepted"))
    return fenced(record, producer.identity);]])

plant(txn/coordinator/transaction_rules.cc
  [[if (record.timeout_ms == kTwoPhaseTimeoutMs) return false;]]
  [[if (record.timeout_ms == kTwoPhaseTimeoutMs && !is_planted("prepared-times-out")) return false;]])

plant(txn/log/append/append_condition.cc
  [[return writer.ends().accepted_end() == expected &&]]
  [[const bool was_met = is_planted("condition-ignores-queue") && writer.acknowledged_end() == expected;
  return (was_met || writer.ends().accepted_end() == expected) &&]])

plant(txn/log/append/refused_sequences.cc
  [[if (!refused.has_producer() || refused.base_sequence < 0) return;]]
  [[if (!refused.has_producer() || refused.base_sequence < 0 || is_planted("refusal-not-noted")) return;]])

plant(txn/log/append/ack_queue.cc
  [[if (append.durable) return append.end <= watermarks.durable_end();
  return append.end <= (append.defer_sync ? watermarks.staged_end() : watermarks.written_end());]]
  [[const bool durable = append.durable && !is_planted("ack-before-fsync");
  if (durable) return append.end <= watermarks.durable_end();
  const bool may_be_staged = append.defer_sync || is_planted("ack-before-fsync");
  return append.end <= (may_be_staged ? watermarks.staged_end() : watermarks.written_end());]])

plant(txn/log/append/ack_queue.cc
  [[append.result.durable = append.end <= watermarks.durable_end();]]
  [[append.result.durable = append.end <= watermarks.durable_end() || is_planted("ack-before-fsync");]])

plant(txn/log/append/appender.cc
  [[if (leadership_.has_resigned()) return;]]
  [[if (leadership_.has_resigned() || is_planted("discard-keeps-epoch")) return;]])

plant(txn/log/append/appender.cc
  [[write_markers(std::move(same), done, retry.demand);]]
  [[write_markers(
        std::move(same), done,
        is_planted("marker-retried-for-ever") ? Reserve::Demand{Reserve::Use::kLog} : retry.demand);]])

plant(txn/log/append/log_writer.cc
  [[offsets.unsynced_end = std::max(offsets.acknowledged_end, segments_.unsynced_end());]]
  [[if (is_planted("unacknowledged-shown")) offsets.acknowledged_end = offsets.written_end;
  offsets.unsynced_end = std::max(offsets.acknowledged_end, segments_.unsynced_end());]])

plant(txn/log/checkpoint/derived_file_writer.cc
  [[if (!indexes.txn->empty()) changes.back().bytes = indexes.txn->encode();]]
  [[if (!indexes.txn->empty() && !is_planted("aborted-index-lost"))
    changes.back().bytes = indexes.txn->encode();]])

plant(txn/log/checkpoint/derived_file_writer.cc
  [[durable_end_ = durable_end;]]
  [[durable_end_ = durable_end;
  if (is_planted("recovery-point-early") && advance_recovery_point(durable_end))
    write_offset_checkpoints();]])

plant(txn/log/checkpoint/derived_file_writer.cc
  [[const Offset bound = seals_.empty() ? durable_end : seals_.front().segment->base_offset();]]
  [[const bool saved = seals_.empty() || is_planted("recovery-point-early");
  const Offset bound = saved ? durable_end : seals_.front().segment->base_offset();]])

plant(txn/log/checkpoint/derived_file_writer.cc
  [[if (!has_unsaved_aborts(summary)) return;]]
  [[if (!has_unsaved_aborts(summary) || is_planted("aborts-unsaved")) return;]])

plant(txn/log/compaction/batch_filter.cc
  [[return record.value.has_value() || keep_tombstones;]]
  [[if (is_planted("newest-taken")) return false;
  return record.value.has_value() || keep_tombstones;]])

plant(txn/log/copy/log_backup.cc
  [[return files_.sync_directory(data_dir_);
  }

  Io& io_;]]
  [[return is_planted("copy-unsynced") ? Status{} : files_.sync_directory(data_dir_);
  }

  Io& io_;]])

plant(txn/datadir/catalog_recovery.cc
  [[} else if (entry.current && (is_usable(entry.current->directory) ||
                                 contents.members.at(entry.current->directory).is_retired)) {]]
  [[} else if (entry.current &&
               (is_usable(entry.current->directory) || is_planted("missing-logs-dropped") ||
                contents.members.at(entry.current->directory).is_retired)) {]])

plant(txn/log/log_reloader.cc
  [[segment->set_stem(move.directory + '/' + file_stem(segment->base_offset()));]]
  [[if (!is_planted("moved-paths-kept"))
        segment->set_stem(move.directory + '/' + file_stem(segment->base_offset()));]])

plant(txn/log/truncation.cc
  [[data_dir.set_recovery_point(name, result_->active.recovery_point);]]
  [[if (!is_planted("floor-not-lowered"))
    data_dir.set_recovery_point(name, result_->active.recovery_point);]])

plant(txn/store/data_dir_set.cc
  [[return !known.has_state_logs ||]]
  [[if (is_planted("transactions-unguarded")) return false;
  return !known.has_state_logs ||]])

plant(txn/log/pinned_log.cc
  [[ShardRoute& route = log_->route();]]
  [[if (is_planted("instant-per-log")) ONCELOG_TRY(pin_together(log_->shard(), {this}));
  ShardRoute& route = log_->route();]])

plant(txn/log/maintenance/compactor.cc
  [[if (run.cleaner->has_failed())]]
  [[if (run.cleaner->has_failed() && !is_planted("finding-unreported"))]])

plant(txn/log/maintenance/retention.cc
  [[return copy.segments.empty() || segment.base_offset() >= copy.end ? segment.size() : 0;]]
  [[if (is_planted("tiers-counted-twice")) return segment.size();
    return copy.segments.empty() || segment.base_offset() >= copy.end ? segment.size() : 0;]])

plant(txn/log/maintenance/retention.cc
  [[const bool is_timed = newest >= 0 && newest <= env_.clock->wall_ms();]]
  [[const bool is_timed =
      (newest >= 0 && newest <= env_.clock->wall_ms()) || is_planted("tail-dated-by-file");]])

plant(txn/client/producer_session.cc
  [[if (is_repeated) {]]
  [[if (is_planted("reload-not-resent")) return status;
    if (is_repeated) {]])

plant(txn/log/maintenance/retention.cc
  [[count = deletable_segments(copy_.deletable_end());]]
  [[count =
      deletable_segments(is_planted("unuploaded-deleted") ? kUnlimited : copy_.deletable_end());]])

plant(txn/log/maintenance/retention.cc
  [[ONCELOG_ASSERT(!copy ||]]
  [[ONCELOG_ASSERT(!copy || is_planted("unuploaded-deleted") ||]])

plant(txn/log/maintenance/retention.cc
  [[ONCELOG_CO_TRY(co_await raise_log_start(offset, defers));]]
  [[if (is_planted("delete-unsaved")) {
    env_.data_dir->set_log_start(metadata_.name(), offset);
    segments_.set_local_start({offset});
    writer_.publish();
    co_return offset;
  }
  ONCELOG_CO_TRY(co_await raise_log_start(offset, defers));]])

plant(txn/log/copy/directory_source.cc
  [[segment.fingerprint = {truncations_, xxh3_64(last_batch_.header)};]]
  [[segment.may_hard_link = is_planted("hard-link-kept") && options_.hard_links;
  segment.fingerprint = {truncations_, xxh3_64(last_batch_.header)};]])

plant(txn/log/read/log_reader.cc
  [[if (!corrupt.empty()) {]]
  [[if (!corrupt.empty() && !is_planted("known-corruption-sent")) {]])

plant(txn/log/remote/bucket.cc
  [[if (xxh3_64(bytes) != block.hash)]]
  [[if (xxh3_64(bytes) != block.hash && !is_planted("block-unverified"))]])

plant(txn/log/remote/tiered_reader.cc
  [[if (copy == nullptr) return epochs;]]
  [[if (copy == nullptr || is_planted("remote-epochs-omitted")) return epochs;]])

plant(txn/log/segment/segment_set.cc
  [[if (summary.base_offset < end) break;]]
  [[if (summary.base_offset < end || is_planted("hidden-abort-ignored")) break;]])

plant(txn/store/log_deletion.cc
  [[ONCELOG_TRY(files.sync_directory(data_dir.path()));]]
  [[if (!is_planted("deletion-unsynced")) ONCELOG_TRY(files.sync_directory(data_dir.path()));]])

plant(txn/store/log_move.cc
  [[ONCELOG_TRY(copy.complete(last, list));]]
  [[if (!is_planted("move-incomplete")) ONCELOG_TRY(copy.complete(last, list));]])

plant(txn/tiering/manifest_agreement.cc
  [[if (own != last) {]]
  [[if (own != last && !is_planted("agreement-skipped")) {]])

plant(txn/tiering/remote_sync.cc
  [[ONCELOG_TRY(uploader.confirm());]]
  [[if (!is_planted("upload-unconfirmed")) ONCELOG_TRY(uploader.confirm());]])

plant(txn/tiering/object_listing.cc
  [[if (*serial <= manifest.serial) {]]
  [[if (*serial <= manifest.serial || is_planted("sweep-too-wide")) {]])

plant(txn/tiering/stale_log.cc
  [[is_replaced && !manifest.segments.empty()) {]]
  [[is_replaced && !manifest.segments.empty() && !is_planted("restart-without-producers")) {]])

plant(txn/tiering/stale_log.cc
  [[return txn.producer_id == producer.producer_id && txn.last_offset >= manifest.end;]]
  [[return txn.producer_id == producer.producer_id && txn.last_offset >= manifest.end &&
             !is_planted("restored-abort-commits");]])

plant(txn/tiering/segment_uploader.cc
  [[ONCELOG_TRY_ASSIGN(const auto indexes, list.segments[i]->indexes());]]
  [[if (is_planted("later-aborts-omitted") && i > index) break;
    ONCELOG_TRY_ASSIGN(const auto indexes, list.segments[i]->indexes());]])

plant(txn/tiering/tier_state.cc
  [[if (segments[i + 1]->base_offset() > local.last_stable) break;]]
  [[if (segments[i + 1]->base_offset() >
        (is_planted("undecided-uploaded") ? local.high_watermark : local.last_stable))
      break;]])
