package oncelog

// #include <oncelog/c.h>
import "C"

import (
	"context"
	"maps"
	"strings"
	"unsafe"
)

// Settings has names and values, as in Settings{"group.id": "billing"}. Each function rejects the
// names of the others. Times are in milliseconds, sizes are in bytes, and booleans are true or
// false.
//
// A log stores its settings and keeps them when it is opened again. Settings for brokers and for
// tuning are in c-api.md and configuration.md, in /usr/share/doc/liboncelog-dev/reference.
//
// # Store settings
//
//   - log.dirs: data directories, separated by commas; required without a list of paths
//   - commit (default per-log): "shared-journal" lets many logs and transactions share one sync
//   - log.retention.check.interval.ms (default 300000): period of retention; 0 disables it
//   - log.cleaner.backoff.ms (default 15000): period of compaction; 0 disables it
//   - producer.id.expiration.check.interval.ms (default 600000): period of producer expiry; 0 disables it
//   - close.maintenance.ms (default 5000): time that closing may spend on maintenance that is due
//   - must.exist (default false): fail instead of creating a store
//   - queue.memory.bytes (default 256 MiB): memory for queued asynchronous appends
//   - index.memory.bytes (default 256 MiB): memory for cached indexes
//   - journal.memory.bytes (default 0): memory of each journal; 0 is automatic
//   - journal.bytes.max (default 0): size of each journal; 0 is automatic
//   - reserve.bytes (default 16 MiB): space in each directory that is released on a full disk
//   - open.files.max (default 1024): cached file descriptors
//   - shards.per.directory (default 1): cores for the appends of each directory
//   - background (default true): periodic saves of sidecars and offset checkpoints, transaction timeouts and freeing of space
//   - remote.storage.url: the bucket of tiered storage: "s3://BUCKET/PREFIX" or "file:///DIRECTORY"
//   - remote.storage.endpoint (default AWS_ENDPOINT_URL): the S3 server, such as "https://host:9000"
//   - remote.storage.region (default AWS_REGION): the bucket's region
//   - remote.storage.credentials: "instance-role" uses the role of the EC2 instance
//   - remote.storage.cache.bytes (default 256 MiB): memory for downloaded records
//   - remote.storage.upload.wait.max.ms (default 1 hour): longest wait before an upload; -1 is no limit
//   - remote.log.manager.task.interval.ms (default 30000): period of uploads; 0 disables it
//   - remote.log.manager.copier.thread.pool.size (default 10): concurrent uploads
//   - remote.log.reader.threads (default 10): concurrent downloads
//
// # Log settings
//
//   - must.exist (default false): when opening: fail instead of creating the log
//   - use.stored.settings (default true): when opening: start from the stored settings, not the defaults
//   - durability (default durable): "written" acknowledges before the sync; not stored
//   - on.damage (default fail): after corruption, "read-only" opens and "cut" truncates; not stored
//   - cleanup.policy (default delete): "delete", "compact", or both with a comma
//   - retention.ms (default -1): delete older segments; -1 disables it
//   - retention.bytes (default -1): delete the oldest segments above this size; -1 disables it
//   - segment.bytes (default 1 GiB): start a new segment at this size
//   - segment.ms (default 7 days): start a new segment at this age
//   - file.delete.delay.ms (default 60000): delay before deleted files are removed
//   - min.cleanable.dirty.ratio (default 0.5): compaction is due above this share of new data
//   - min.compaction.lag.ms (default 0): do not compact younger segments
//   - max.compaction.lag.ms (default unlimited): compaction is due at this age
//   - delete.retention.ms (default 1 day): how long compaction keeps tombstones
//   - max.message.bytes (default 1048588): largest batch
//   - compression.type (default producer): also "uncompressed", "gzip", "snappy", "lz4", "zstd"
//   - message.timestamp.type (default CreateTime): also "LogAppendTime"
//   - message.timestamp.before.max.ms (default unlimited): reject older timestamps
//   - message.timestamp.after.max.ms (default 1 hour): reject timestamps further ahead
//   - flush.ms (default unlimited): sync a "written" log after this time
//   - flush.messages (default unlimited): sync a "written" log after this many records
//   - producer.id.expiration.ms (default 1 day): forget idle producers, and so their duplicates
//   - queue.bytes.max (default 64 MiB): memory for the log's queued appends
//   - remote.storage.enable (default false): upload sealed segments; retention then covers both tiers
//   - local.retention.ms (default -2): delete older uploaded segments from the disk; -2 is retention.ms
//   - local.retention.bytes (default -2): the same by size; -2 is retention.bytes
//   - remote.log.copy.disable (default false): stop uploads, and ignore the local limits
//   - remote.log.delete.on.disable (default false): allow turning tiered storage off, which deletes remote records
//   - user.data: up to 4,096 bytes of your own; [Log.SetUserData] takes any bytes
//
// # Producer settings
//
//   - transactional.id: enables transactions, and fences earlier producers with this id
//   - transaction.timeout.ms (default 60000): abort an open transaction after this time
//   - transaction.two.phase.commit.enable (default false): allows prepared transactions
//   - keep.prepared (default true): opening keeps a prepared transaction instead of aborting it
//   - defer.sync (default true): sync a transaction only at its flush or commit
//   - linger.ms (default 0): time for which a batch collects records; a later call sends it
//   - batch.size (default 16384): send a batch at this size
//   - compression.type (default none): also "gzip", "snappy", "lz4", "zstd"
//   - retry.backoff.ms (default 100): pause between retries
//   - delivery.timeout.ms (default 120000): total pauses of one call
//
// # Consumer settings
//
//   - group.id: start at this group's committed offsets
//   - auto.offset.reset (default earliest): the position without one; also "latest"
//   - isolation.level (default read_committed): also "read_uncommitted"
//   - fail.on.data.loss (default true): fail instead of skipping deleted or truncated records
//   - max.poll.records (default unlimited; 500 with Subscribe): records of one poll
//   - fetch.max.bytes (default 50 MiB): memory for the records of all partitions
//   - max.partition.fetch.bytes (default 1 MiB): bytes of one partition in one poll
//
// # Coordinator settings
//
//   - transaction.max.timeout.ms (default 15 minutes): largest transaction timeout of a producer
//   - transactional.id.expiration.ms (default 7 days): forget unused transactional ids
//   - transaction.state.log.num.partitions (default 1): fixed once the topic exists
//   - offsets.topic.num.partitions (default 1): as for the offset store
//   - resume.after.timeout (default false): a producer can continue after its transaction timed out
//
// # Offset store settings
//
//   - offsets.topic.num.partitions (default 1): fixed once the topic exists
//   - offsets.retention.minutes (default 7 days): age at which offsets can be expired, except a job's
//   - offset.metadata.max.bytes (default 4096): largest metadata of an offset
type Settings map[string]string

// checkText rejects strings that C would shorten.
func checkText(texts ...string) error {
	for _, text := range texts {
		if strings.Contains(text, "\x00") {
			return newError(ErrInvalidArgument, "%q contains a NUL byte", text)
		}
	}
	return nil
}

// cText returns a C string in Go memory, for use as an argument.
func cText(text string) *C.char {
	return (*C.char)(unsafe.Pointer(&append([]byte(text), 0)[0]))
}

// getWithSettings is get for a C function that takes a configuration.
func getWithSettings[P, T any](ctx context.Context, h *handle[P], settings Settings,
	call func(P, *C.oncelog_config) (T, error)) (T, error) {
	settings = maps.Clone(settings)
	return get(ctx, h, others, func(raw P) (value T, err error) {
		err = settings.use(func(config *C.oncelog_config) (err error) {
			value, err = call(raw, config)
			return err
		})
		return value, err
	})
}

func (s Settings) use(call func(*C.oncelog_config) error) error {
	return useAll([]Settings{s}, func(configs []*C.oncelog_config) error { return call(configs[0]) })
}

// useAll lends one configuration for each element of all.
func useAll(all []Settings, call func([]*C.oncelog_config) error) error {
	configs := make([]*C.oncelog_config, len(all))
	for i, settings := range all {
		var config *C.oncelog_config
		if err := check(C.oncelog_config_new(&config)); err != nil {
			return err
		}
		defer C.oncelog_config_free(config)
		for name, value := range settings {
			if err := checkText(name, value); err != nil {
				return err
			}
			if err := check(C.oncelog_config_set(config, cText(name), cText(value))); err != nil {
				return err
			}
		}
		configs[i] = config
	}
	return call(configs)
}
