package oncelog_test

import (
	"errors"
	"testing"

	"oncelog"
)

func TestABackupHasOnlyTheEarlierRecords(t *testing.T) {
	backend := must(oncelog.OpenBackend([]string{t.TempDir()}, []oncelog.Topic{{Name: "t"}}, nil))
	defer backend.Close()
	log := must(backend.Store.FindLog("t", 0))
	must(log.Append(batch("a")))
	directory := t.TempDir()

	check(backend.BackUp(directory))

	must(log.Append(batch("b")))
	equal(t, errors.Is(backend.BackUp(directory), oncelog.ErrAlreadyExists), true)
	_, copied := open(t, directory)
	equal(t, must(copied.Append(batch("c"))).FirstOffset, 1)
}
