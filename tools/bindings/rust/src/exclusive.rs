//! C handles that one thread at a time may use.
//!
//! `&mut self` is not enough for them, because a call on a worker continues when its future is
//! dropped. The call therefore owns a lease, for which the next one waits.

use crate::handle::Handle;
use std::sync::{Arc, Condvar, Mutex, Weak};
use std::task::{Context, Poll, Waker};
use std::{mem, pin::Pin};

#[derive(Debug, Default)]
struct Turns {
    is_leased: bool,
    has_sleepers: bool,
    wakers: Vec<Waker>,
}

#[derive(Debug, Default)]
struct Gate {
    turns: Mutex<Turns>,
    released: Condvar,
}

/// Dropping it waits for the current lease.
#[derive(Debug)]
pub(crate) struct Exclusive<T> {
    handle: Arc<Handle<T>>,
    gate: Arc<Gate>,
}

pub(crate) struct Lease<T> {
    raw: *mut T,
    gate: Arc<Gate>,
}

// SAFETY: handles have no thread affinity, and this one is not freed while the lease exists.
unsafe impl<T> Send for Lease<T> {}

impl<T> Exclusive<T> {
    pub fn new(handle: Handle<T>) -> Self {
        Self { handle: Arc::new(handle), gate: Arc::default() }
    }

    pub fn lease(&self) -> Lease<T> {
        let mut turns = self.gate.turns.lock().unwrap();
        while turns.is_leased {
            turns.has_sleepers = true;
            turns = self.gate.released.wait(turns).unwrap();
        }
        self.grant(&mut turns)
    }

    pub fn lease_async(&self) -> NextLease<'_, T> {
        NextLease(self)
    }

    /// For the C functions that any thread may call.
    pub fn downgrade(&self) -> Weak<Handle<T>> {
        Arc::downgrade(&self.handle)
    }

    fn grant(&self, turns: &mut Turns) -> Lease<T> {
        turns.is_leased = true;
        Lease { raw: self.handle.get(), gate: self.gate.clone() }
    }
}

impl<T> Drop for Exclusive<T> {
    fn drop(&mut self) {
        drop(self.lease());
    }
}

pub(crate) struct NextLease<'a, T>(&'a Exclusive<T>);

impl<T> Future for NextLease<'_, T> {
    type Output = Lease<T>;

    fn poll(self: Pin<&mut Self>, context: &mut Context) -> Poll<Lease<T>> {
        let mut turns = self.0.gate.turns.lock().unwrap();
        if !turns.is_leased {
            return Poll::Ready(self.0.grant(&mut turns));
        }
        if !turns.wakers.iter().any(|waker| waker.will_wake(context.waker())) {
            turns.wakers.push(context.waker().clone());
        }
        Poll::Pending
    }
}

impl<T> Lease<T> {
    pub fn get(&self) -> *mut T {
        self.raw
    }
}

impl<T> Drop for Lease<T> {
    fn drop(&mut self) {
        let mut turns = self.gate.turns.lock().unwrap();
        let Turns { has_sleepers, wakers, .. } = mem::take(&mut *turns);
        drop(turns);
        if has_sleepers {
            self.gate.released.notify_all();
        }
        wakers.into_iter().for_each(Waker::wake);
    }
}
