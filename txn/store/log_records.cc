// The calls of Log that take and return records instead of batches.
