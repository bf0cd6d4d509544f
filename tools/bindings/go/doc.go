// Package oncelog is an embedded log with transactions, stored as Apache Kafka partition
// directories.
//
// Open a [Store] and its logs. Append and fetch on a [Log], or use a [Producer] and a [Consumer].
//
// All methods are safe for concurrent use. Returned records are copies, and arguments are not
// retained. Close can be repeated; other calls after it fail with [ErrNotOpen].
//
// The package links the static C library, or liboncelog_c.so with the build tag oncelog_shared.
package oncelog
