package oncelog_test

import (
	"context"
	"testing"

	"oncelog"
)

func TestConsumedInputIsDeleted(t *testing.T) {
	topic := oncelog.Topic{Name: "t", Settings: oncelog.Settings{"segment.bytes": "100"}}
	backend := must(oncelog.OpenBackendAt(t.TempDir(), []oncelog.Topic{topic}))
	defer backend.Close()
	log := must(backend.Store.FindLog("t", 0))
	must(log.Append(batch("a")))
	consumer := must(backend.Subscribe([]string{"t"}, oncelog.Settings{"group.id": "g"}))
	must(consumer.Poll(context.Background()))
	check(consumer.Commit())
	must(log.Append(batch("b")))

	fails(t, backend.DeleteConsumed("t", nil), oncelog.ErrInvalidArgument)
	check(backend.DeleteConsumed("t", []string{"g"}))

	equal(t, must(log.Watermarks()).LogStart, 1)
}
