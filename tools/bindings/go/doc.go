// Package oncelog is an embedded log with transactions, stored as Apache Kafka partition
// directories.
//
// [Settings] lists the settings, and [Code] the errors. A null key or value is nil.
//
// All methods are safe for concurrent use, and those of one producer or consumer run one at a time.
// Returned records are copies, unlike the batches of a [BatchPage], and arguments are not retained.
// Close returns when everything is released, also when it is repeated or called
// concurrently. Other calls after it fail with [ErrNotOpen].
//
// # A job
//
// Call [OpenBackendAt], and use a [Producer], a [Consumer] and, for state, [Producer.OpenTable].
// After [Producer.BeginWith], the commit includes the consumer's position.
// [Backend.DeleteConsumed] deletes processed input, and [Backend.BackUp] copies the running store.
// [Producer.Prepare] commits together with a database.
//
// # An event store
//
// For [Log.Append] and [Log.Read], a [Store] is enough. [Log.AppendAt] appends only if the log ends
// at an offset, and [Backend.AppendAtomically] appends to several logs. [Log.SetUserData] stores
// bytes of your own with a log.
//
// # A broker
//
//   - Produce: [Coordinator.ProduceAll], and [ReadBatch] to avoid a copy
//   - Fetch: [Log.FetchBatches], [Store.WaitAny]
//   - ListOffsets: [Log.OffsetForTimestamp]
//   - InitProducerId, EndTxn: [Coordinator.InitProducer], [Coordinator.End]
//   - AddPartitionsToTxn, AddOffsetsToTxn: [Coordinator.AddPartitions], [Coordinator.AddOffsets]
//   - TxnOffsetCommit: [Coordinator.CommitOffsets]
//   - OffsetCommit, OffsetFetch: [OffsetStore.Commit], [OffsetStore.Offsets]
//
// [TransactionVersionOf] gives the transaction version of EndTxn and TxnOffsetCommit, and
// [ResponseCode] the error code of a response. The module's broker_test.go runs transactions
// through these calls.
//
// # Contexts
//
// A call that takes a context returns the context's error as soon as that ends. A wait or a poll is
// then cancelled and loses no record, and an open is undone. Any other call that has started
// continues, so it may still take effect; the next call on its producer or consumer waits for it.
//
// Waiting for records, for an append, for an offset commit or for a coordinator's request occupies
// no thread. A store has up to 1,024 such commits and requests in flight, and further ones wait.
// The other calls with a context share threads while they do I/O: 8 for a store's reads, and 32 for
// its producers. A call without a context occupies a thread until it returns.
//
// # Calling C
//
// [Store.Raw] and [Log.Raw] lend a handle to the C functions that this package does not wrap.
//
//   - Do not convert a cgo.Handle to an unsafe.Pointer, which crashes a program built with -race.
//     Pass it as a uintptr_t to a C wrapper that casts it to the context.
//   - Pointers inside a struct or array, and the memory for oncelog_buffer_adopt, must refer to C
//     memory or be pinned with a runtime.Pinner.
//   - During init, Go holds back callbacks from the store's threads, so use an oncelog_queue.
//
// # Linking
//
// The package needs cgo. It links the static C library, or liboncelog_c.so with the build tag
// oncelog_shared.
package oncelog
