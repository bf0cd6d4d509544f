package oncelog

// #include <oncelog/c.h>
import "C"

import "context"

// BackUp copies all logs as of one instant into a new or empty directory, while they are in use.
// Opening the copy is like recovering from a crash. After an error it refuses to open.
func (s *Store) BackUp(directory string) error { return s.BackUpContext(blocking, directory) }

// BackUpContext is BackUp with a context. If ctx ends, the backup continues until it is complete or
// the store closes.
func (s *Store) BackUpContext(ctx context.Context, directory string) error {
	if err := checkText(directory); err != nil {
		return err
	}
	return do(ctx, s.handle, others, func(store *C.oncelog_store) error {
		return check(C.oncelog_store_back_up(store, cText(directory)))
	})
}

// BackUp is [Store.BackUp] on this backend.
func (b *Backend) BackUp(directory string) error { return b.Store.BackUp(directory) }
