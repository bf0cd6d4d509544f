//! Rust code that runs inside a callback of the C library.

use std::cell::Cell;

thread_local!(static IS_RUNNING: Cell<bool> = const { Cell::new(false) });

/// Runs the body of a callback. A panic aborts the process when it reaches the `extern "C"` caller.
pub(crate) fn run(body: impl FnOnce()) {
    let was_running = IS_RUNNING.replace(true);
    body();
    IS_RUNNING.set(was_running);
}

/// Whether this thread is inside a callback, where the library refuses blocking calls.
pub(crate) fn is_running() -> bool {
    IS_RUNNING.get()
}
