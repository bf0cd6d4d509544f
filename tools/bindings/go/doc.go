// Package oncelog is an embedded log with transactions, stored as Apache Kafka partition
// directories.
//
// Open a [Backend], and use a [Producer] and a [Consumer]. For [Log.Append] and [Log.Read], a
// [Store] is enough. An event store also uses [Log.AppendAt] and [Backend.AppendAtomically].
// A broker serves Kafka's clients with the requests of a [Coordinator] and an [OffsetStore],
// [Log.FetchBatches] and [Store.WaitAny].
// [Settings] lists the settings, and [Code] the errors.
//
// All methods are safe for concurrent use. Returned records are copies, unlike the batches of a
// [BatchPage], and arguments are not retained.
// Close returns when everything is released, also when it is repeated or called
// concurrently. Other calls after it fail with [ErrNotOpen].
//
// # Contexts
//
// A call that takes a context returns the context's error as soon as that ends. A wait or a poll is
// then cancelled and loses no record, and an open is undone. Any other call that has started
// continues, so it may still take effect; the next call on its producer or consumer waits for it.
//
// Waiting for records, for an append, for an offset commit or for a coordinator's request occupies
// no thread. The other calls with a context share a few threads for each store while they do I/O.
// A call without a context occupies a thread until it returns.
//
// # Linking
//
// The package needs cgo. It links the static C library, or liboncelog_c.so with the build tag
// oncelog_shared.
package oncelog
