// Applies RecordReadOptions to any source of batches.
