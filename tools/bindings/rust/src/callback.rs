//! Rust code that runs inside a callback of the C library.

use std::{cell::Cell, panic, process};

thread_local!(static IS_RUNNING: Cell<bool> = const { Cell::new(false) });

/// Runs the body of a callback. A panic must not unwind into C, so it aborts the process.
pub(crate) fn run(body: impl FnOnce()) {
    let was_running = IS_RUNNING.with(|flag| flag.replace(true));
    panic::catch_unwind(panic::AssertUnwindSafe(body)).unwrap_or_else(|_| process::abort());
    IS_RUNNING.with(|flag| flag.set(was_running));
}

/// Whether this thread is inside a callback, where the library refuses blocking calls.
pub(crate) fn is_running() -> bool {
    IS_RUNNING.with(Cell::get)
}
