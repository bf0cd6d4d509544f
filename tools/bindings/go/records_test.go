package oncelog_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"

	"oncelog"
)

func openTwoLogs(t *testing.T, directory string) (backend *oncelog.Backend, log, other *oncelog.Log) {
	backend = must(oncelog.OpenBackendAt(directory, []oncelog.Topic{{Name: "t"}, {Name: "u"}}))
	t.Cleanup(func() { check(backend.Close()) })
	return backend, must(backend.Store.FindLog("t", 0)), must(backend.Store.FindLog("u", 0))
}

func readAll(log *oncelog.Log, options oncelog.ReadOptions) (records []oncelog.Record) {
	must(log.Read(options, func(record oncelog.Record) bool {
		records = append(records, record)
		return true
	}))
	return records
}

func selected(log *oncelog.Log, options oncelog.ReadOptions) (all string) {
	for _, record := range readAll(log, options) {
		all += string(record.Value)
	}
	return all
}

func visitAll(oncelog.Record) bool { return true }

func conflicts(t *testing.T, err error, log *oncelog.Log, end int64) {
	t.Helper()
	conflict, found := errors.AsType[*oncelog.Error](err)
	if !found || conflict.Code != oncelog.ErrOffsetConflict || conflict.Offset != end || conflict.Path != must(log.Directory()) {
		t.Errorf("got %#v, want a conflict at %d", err, end)
	}
}

// manyPages appends records that fill about ten pages of a read.
func manyPages(log *oncelog.Log) oncelog.Records {
	records := make(oncelog.Records, 5000)
	for i := range records {
		value := bytes.Repeat([]byte{byte(i)}, i%100)
		records[i] = oncelog.Record{Offset: int64(i), TimestampMs: 5, Value: value, Headers: []oncelog.Header{{Key: "h", Value: value[:i%2]}}}
	}
	must(log.Append(records))
	return records
}

func TestReadKeepsNilEmptyAndLargeFields(t *testing.T) {
	_, log := open(t, t.TempDir())
	records := []oncelog.Record{
		{TimestampMs: 5, Value: []byte{}, Headers: []oncelog.Header{{}, {Key: "h", Value: []byte{}}}},
		{Offset: 1, TimestampMs: 6, Key: []byte{0, 255}},
		{Offset: 2, TimestampMs: 7, Value: bytes.Repeat([]byte("x"), 300_000), Headers: make([]oncelog.Header, 300)},
	}
	must(log.Append(oncelog.Records(records)))

	equal(t, readAll(log, oncelog.ReadOptions{}), records)
}

func TestEachOptionNarrowsARead(t *testing.T) {
	_, log := open(t, t.TempDir())
	must(log.Append(record("a")))
	check((<-log.AppendAsync(oncelog.Records{record("b"), record("c"), record("d")})).Err)

	equal(t, selected(log, oncelog.ReadOptions{From: new(int64(1)), End: new(int64(3))}), "bc")
	equal(t, selected(log, oncelog.ReadOptions{Last: new(3), Count: new(1)}), "b")
	for _, nothing := range []oncelog.ReadOptions{{End: new(int64(0))}, {Count: new(0)}, {Last: new(0)}} {
		equal(t, selected(log, nothing), "")
	}
	equal(t, must(log.Read(oncelog.ReadOptions{Count: new(2)}, visitAll)), 2)
	fails(t, errorOf(log.Read(oncelog.ReadOptions{From: new(int64(9))}, visitAll)), oncelog.ErrOffsetOutOfRange)
	fails(t, errorOf(log.Read(oncelog.ReadOptions{Last: new(-1)}, visitAll)), oncelog.ErrInvalidArgument)
	fails(t, errorOf(log.Read(oncelog.ReadOptions{}, nil)), oncelog.ErrInvalidArgument)
}

func TestReadSkipsAbortedRecordsUnlessItIsUncommitted(t *testing.T) {
	backend, log, _ := openTwoLogs(t, t.TempDir())
	producer := must(backend.OpenProducer(oncelog.Settings{"transactional.id": "p"}))
	check(errors.Join(producer.Begin(), producer.Send(log, record("x")), producer.Flush(), producer.Abort()))
	must(log.Append(record("a")))

	equal(t, selected(log, oncelog.ReadOptions{}), "a")
	equal(t, selected(log, oncelog.ReadOptions{Isolation: oncelog.ReadUncommitted}), "xa")
}

func TestRecordsOfAReadCanBeKeptAndExtended(t *testing.T) {
	_, log := open(t, t.TempDir())
	records := manyPages(log)

	kept := readAll(log, oncelog.ReadOptions{})
	for _, record := range kept {
		_, _ = append(record.Value, make([]byte, 20)...), append(record.Headers, oncelog.Header{})
	}

	equal(t, oncelog.Records(kept), records)
}

func TestReadAllocatesForPagesNotRecords(t *testing.T) {
	_, log := open(t, t.TempDir())
	limit := len(manyPages(log)) / 20

	allocations := testing.AllocsPerRun(1, func() { must(log.Read(oncelog.ReadOptions{}, visitAll)) })

	if int(allocations) > limit {
		t.Errorf("got %v allocations, want at most %d", allocations, limit)
	}
}

func TestAStoppedReadContinuesAfterItsLastRecord(t *testing.T) {
	_, log := open(t, t.TempDir())
	count := int64(len(manyPages(log)))

	for _, last := range []int64{0, count / 2, count - 1} {
		equal(t, must(log.Read(oncelog.ReadOptions{}, func(r oncelog.Record) bool { return r.Offset < last })), last+1)
	}
}

func TestAVisitorCanPanicOrCloseTheStore(t *testing.T) {
	store, log := open(t, t.TempDir())
	manyPages(log)
	func() {
		defer func() { equal(t, recover(), any("visit")) }()
		must(log.Read(oncelog.ReadOptions{}, func(oncelog.Record) bool { panic("visit") }))
	}()

	_, err := log.Read(oncelog.ReadOptions{}, func(oncelog.Record) bool { return store.Close() == nil })

	fails(t, err, oncelog.ErrNotOpen)
}

func TestReadsCanNestBeyondTheThreadsOfTheStore(t *testing.T) {
	_, log := open(t, t.TempDir())
	manyPages(log)
	depth := 0
	var nest func(oncelog.Record) bool
	nest = func(oncelog.Record) bool {
		if depth++; depth < 12 {
			must(log.ReadContext(t.Context(), oncelog.ReadOptions{}, nest))
		}
		return false
	}

	nest(oncelog.Record{})

	equal(t, depth, 12)
}

func TestAContextEndsARead(t *testing.T) {
	_, log := open(t, t.TempDir())
	manyPages(log)
	ctx, cancel := context.WithCancel(t.Context())

	_, err := log.ReadContext(ctx, oncelog.ReadOptions{}, func(oncelog.Record) bool { cancel(); return true })

	fails(t, err, context.Canceled)
}

func TestAFetchEndsAtItsEndOffset(t *testing.T) {
	_, log := open(t, t.TempDir())
	must(log.Append(record("a")))
	must(log.Append(record("b")))
	var buffer oncelog.FetchBuffer
	defer buffer.Close()

	for end := range 2 {
		equal(t, len(must(log.FetchUntil(oncelog.FetchRequest{}, int64(end))).Records), end)
		equal(t, len(must(log.FetchBatchesUntil(oncelog.BatchRequest{BytesMax: 1000}, int64(end), &buffer)).Batches), end)
	}
}

func TestEveryConditionalAppendChecksTheEnd(t *testing.T) {
	_, log := open(t, t.TempDir())
	forms := []func(int64) error{
		func(offset int64) error { return errorOf(log.AppendAt(offset, record("a"))) },
		func(offset int64) error { return errorOf(log.AppendAtContext(t.Context(), offset, batch("b"))) },
		func(offset int64) error { return (<-log.AppendAtAsync(offset, oncelog.Records{record("c")})).Err },
	}

	for end, appendAt := range forms {
		check(appendAt(int64(end)))
		conflicts(t, appendAt(0), log, int64(end)+1)
	}

	equal(t, selected(log, oncelog.ReadOptions{}), "abc")
}

func TestAnAtomicAppendStoresAllRecordsOrNamesTheConflict(t *testing.T) {
	backend, log, other := openTwoLogs(t, t.TempDir())
	at := func(end int64) []oncelog.AtomicAppend {
		return []oncelog.AtomicAppend{
			{Log: log, Records: []oncelog.Record{record("a"), record("b")}},
			{Log: other, Records: []oncelog.Record{{Value: []byte("c"), Headers: []oncelog.Header{{Key: "h"}}}}, ExpectedOffset: &end},
		}
	}

	equal(t, must(backend.AppendAtomically(at(0)...)), []oncelog.AtomicAppended{{EndOffset: 3}, {EndOffset: 2}})
	equal(t, must(backend.AppendAtomicallyContext(t.Context(), at(2)...)),
		[]oncelog.AtomicAppended{{FirstOffset: 3, EndOffset: 6}, {FirstOffset: 2, EndOffset: 4}})
	conflicts(t, errorOf(backend.AppendAtomically(at(0)...)), other, 4)
	conflicts(t, (<-backend.AppendAtomicallyAsync(at(0)...)).Err, other, 4)

	equal(t, selected(log, oncelog.ReadOptions{})+selected(other, oncelog.ReadOptions{}), "ababcc")
	equal(t, readAll(other, oncelog.ReadOptions{})[0].Headers, []oncelog.Header{{Key: "h"}})
}

func TestAnAtomicAppendRefusesInvalidEntries(t *testing.T) {
	backend, log, _ := openTwoLogs(t, t.TempDir())
	_, foreign := open(t, t.TempDir())
	records := []oncelog.Record{record("a")}
	valid := oncelog.AtomicAppend{Log: log, Records: records}

	for _, appends := range [][]oncelog.AtomicAppend{
		{}, {valid, valid}, {{Log: log}}, {{Records: records}}, {valid, {Log: foreign, Records: records}},
	} {
		fails(t, errorOf(backend.AppendAtomically(appends...)), oncelog.ErrInvalidArgument)
		fails(t, (<-backend.AppendAtomicallyAsync(appends...)).Err, oncelog.ErrInvalidArgument)
	}
}

func TestCloseEndsEveryAtomicAppendWithItsTrueOutcome(t *testing.T) {
	directory := t.TempDir()
	backend, log, other := openTwoLogs(t, directory)
	var pending []<-chan oncelog.AtomicOutcome
	for i := range byte(100) {
		records := []oncelog.Record{{Value: []byte{i}}}
		pending = append(pending, backend.AppendAtomicallyAsync(
			oncelog.AtomicAppend{Log: log, Records: records}, oncelog.AtomicAppend{Log: other, Records: records}))
	}

	check(backend.Close())

	_, log, other = openTwoLogs(t, directory)
	inLog, inOther := []byte(selected(log, oncelog.ReadOptions{})), []byte(selected(other, oncelog.ReadOptions{}))
	for i, done := range pending {
		err, isStored := (<-done).Err, slices.Contains(inLog, byte(i))
		equal(t, slices.Contains(inOther, byte(i)), isStored)
		if !errors.Is(err, oncelog.ErrOutcomeUnknown) && isStored != (err == nil) {
			t.Errorf("append %d: stored is %v after the outcome %v", i, isStored, err)
		}
	}
}

func TestUserDataKeepsEveryByteAcrossARestart(t *testing.T) {
	directory := t.TempDir()
	store, log := open(t, directory)
	var data []byte
	for i := range 256 {
		data = append(data, byte(i))
	}
	check(log.SetUserData(data))
	fails(t, log.SetUserData(make([]byte, 4097)), oncelog.ErrInvalidArgument)
	check(store.Close())

	_, log = open(t, directory)

	equal(t, must(log.UserData()), data)
	check(log.SetUserData(nil))
	equal(t, len(must(log.UserData())), 0)
}
