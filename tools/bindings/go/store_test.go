package oncelog_test

import (
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"oncelog"
)

// Go holds back calls from C threads while this runs.
var eventsDuringInitialization = func() (events string) {
	directory := must(os.MkdirTemp("", "oncelog"))
	defer os.RemoveAll(directory)
	listener := func(line string) { events += line }
	store := must(oncelog.OpenWithListener(oncelog.Settings{"log.dirs": directory}, listener))
	check((<-must(store.OpenLog("t", 0, nil)).AppendAsync(batch("a"))).Err)
	offsets := must(store.OpenOffsets(nil))
	check(must(store.OpenConsumer(offsets, assigned, group)).Commit())
	check(offsets.Commit(forever, "g", groupAt(0, false)))
	initShop(must(store.OpenCoordinator(nil)))
	check(store.Close())
	return events
}()

func TestCallbacksRunDuringInitialization(t *testing.T) {
	equal(t, strings.Contains(eventsDuringInitialization, "event=recovered log=t-0"), true)
}

func TestEveryConcurrentCloseWaitsForTheShutdown(t *testing.T) {
	directory := t.TempDir()
	store, log := open(t, directory)
	must(log.Append(batch("a")))
	closeAndCheck := func() {
		check(store.Close())
		must(os.Stat(directory + "/.kafka_cleanshutdown"))
	}
	together(closeAndCheck, closeAndCheck, closeAndCheck)
}

func TestCloseReleasesEverythingThatCameFromTheStore(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	descriptors := countEntries("fd")
	store, log := open(t, t.TempDir())
	offsets := must(store.OpenOffsets(nil))
	producer := must(must(store.OpenCoordinator(nil)).OpenProducer(offsets, nil))
	ended := startPoll(must(store.OpenConsumer(offsets, assigned, group)))

	check(store.Close())

	if left := countEntries("fd") - descriptors; left > 0 {
		t.Errorf("%d descriptors are still open", left)
	}
	fails(t, <-ended, oncelog.ErrNotOpen)
	fails(t, producer.Send(log, record("a")), oncelog.ErrNotOpen)
	check(log.Close())
}

func TestAProducerKeepsItsCoordinatorOpen(t *testing.T) {
	store := must(oncelog.Open(oncelog.Settings{"log.dirs": t.TempDir()}))
	defer store.Close()
	log := must(store.OpenLog("t", 0, nil))
	producer := must(must(store.OpenCoordinator(nil)).OpenProducer(nil, oncelog.Settings{"transactional.id": "p"}))
	for range 5 {
		runtime.GC()
		check(producer.Begin())
		check(producer.Send(log, record("a")))
		check(producer.Commit())
	}
}

func TestACommaIsPartOfAPath(t *testing.T) {
	parent := t.TempDir()
	paths := []string{parent + "/a,b ", parent + "/c"}
	check(must(oncelog.OpenPaths(paths, nil)).Close())

	must(os.Stat(paths[0] + "/meta.properties"))
	equal(t, len(must(os.ReadDir(parent))), 2)
	fails(t, errorOf(oncelog.OpenPaths(paths, oncelog.Settings{"log.dirs": parent})), oncelog.ErrInvalidArgument)
	fails(t, errorOf(oncelog.OpenPaths([]string{parent + "\x00"}, nil)), oncelog.ErrInvalidArgument)
	fails(t, errorOf(oncelog.OpenPaths(nil, nil)), oncelog.ErrInvalidArgument)
}

func TestATieredLogMovesItsRecordsToTheBucket(t *testing.T) {
	bucket := t.TempDir()
	store := must(oncelog.Open(oncelog.Settings{
		"log.dirs":                            t.TempDir(),
		"log.retention.check.interval.ms":     "10",
		"remote.log.manager.task.interval.ms": "10",
		"remote.storage.url":                  "file://" + bucket,
	}))
	defer store.Close()
	log := must(store.OpenLog("t", 0, nil))
	equal(t, must(log.Watermarks()).RemoteEnd, -1)
	check(log.Configure(oncelog.Settings{"remote.storage.enable": "true", "local.retention.ms": "1"}))
	must(log.Append(batch("a")))
	for must(log.Watermarks()).LocalStart == 0 {
		time.Sleep(time.Millisecond)
	}
	equal(t, must(log.Watermarks()).LogStart, 0)
	equal(t, must(log.Watermarks()).RemoteEnd, 1)
}

func TestEveryCodeHasAName(t *testing.T) {
	for code := oncelog.ErrInternal; code <= oncelog.ErrRemoteCorrupt; code++ {
		equal(t, strings.Contains(code.Error(), "error code"), code == 0)
	}
	equal(t, oncelog.ErrDiskFull.Error(), "oncelog: disk full")
}
