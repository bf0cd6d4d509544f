//! The calls of a broker for OffsetCommit, TxnOffsetCommit and OffsetFetch.

use crate::continuation::{Then, future_with, resume_with_status, start};
use crate::handle::{c_string, owned_string};
use crate::{Coordinator, OffsetStore, Result, TransactionVersion, TransactionalProducer};
use crate::{callback, error::check, ffi, workers::Work};
use std::ffi::{CString, c_void};
use std::{ptr, sync::atomic::AtomicPtr};

/// A group's position in one partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupOffset {
    /// Without a partition number.
    pub topic: String,
    /// The partition number.
    pub partition: i32,
    /// The next offset to read; -1 if none is committed.
    pub offset: i64,
    /// Of the last record that was read.
    pub leader_epoch: Option<i32>,
    /// Opaque data of the application.
    pub metadata: Vec<u8>,
    /// An open transaction has another offset. Ignored in a commit.
    pub pending: bool,
}

unsafe extern "C" fn on_offset(context: *mut c_void, raw: *const ffi::GroupOffset) {
    callback::run(|| unsafe {
        let raw = &*raw;
        (*context.cast::<Vec<GroupOffset>>()).push(GroupOffset {
            topic: owned_string(raw.name.topic),
            partition: raw.name.partition as i32,
            offset: raw.offset,
            leader_epoch: (raw.flags & ffi::OFFSET_HAS_LEADER_EPOCH != 0)
                .then_some(raw.leader_epoch),
            metadata: raw.metadata.borrow().unwrap_or_default().to_vec(),
            pending: raw.flags & ffi::OFFSET_PENDING != 0,
        });
    });
}

/// A transactional commit that its partition of `__consumer_offsets` expects.
struct Verification {
    id: CString,
    identity: ffi::Identity,
    guard: i64,
    partition: i32,
}

fn offsets_log(partition: i32) -> ffi::Partition {
    ffi::Partition { topic: c"__consumer_offsets".as_ptr(), partition: partition.into() }
}

fn with_commit<T>(
    verified: Option<&Verification>,
    group: &str,
    offsets: &[GroupOffset],
    call: impl FnOnce(&ffi::OffsetCommit) -> T,
) -> Result<T> {
    let group = c_string(group)?;
    let topics = offsets.iter().map(|one| c_string(&one.topic)).collect::<Result<Vec<_>>>()?;
    let lend = |(topic, one): (&CString, &GroupOffset)| {
        let epoch = one.leader_epoch.filter(|&epoch| epoch >= 0); // a request has -1 for none
        ffi::GroupOffset {
            name: ffi::Partition { topic: topic.as_ptr(), partition: one.partition.into() },
            offset: one.offset,
            flags: epoch.map_or(0, |_| ffi::OFFSET_HAS_LEADER_EPOCH),
            leader_epoch: epoch.unwrap_or(0),
            metadata: Some(one.metadata.as_slice()).into(),
            ..Default::default()
        }
    };
    let offsets: Vec<_> = topics.iter().zip(offsets).map(lend).collect();
    Ok(call(&ffi::OffsetCommit {
        group: group.as_ptr(),
        offsets: offsets.as_ptr(),
        offset_count: offsets.len(),
        identity: verified.map_or(ptr::null(), |verified| &verified.identity),
        guard: verified.map_or(0, |verified| verified.guard),
        flags: ffi::COMMIT_ALLOW_NEGATIVE,
        ..Default::default()
    }))
}

/// # Safety
/// `store` is live until `then` runs.
unsafe fn start_commit(
    store: *mut ffi::Offsets,
    verified: Option<&Verification>,
    group: &str,
    offsets: &[GroupOffset],
    then: Then<()>,
) {
    unsafe {
        start(then, |context| {
            with_commit(verified, group, offsets, |commit| {
                ffi::oncelog_offsets_commit_many_async(store, commit, resume_with_status, context)
            })
        });
    }
}

impl OffsetStore {
    /// OffsetCommit: stores the offsets atomically and durably. Checking the group's members, and
    /// that the partitions exist, is left to the caller.
    pub fn commit(&self, group: &str, offsets: &[GroupOffset]) -> Result<()> {
        self.commit_as(None, group, offsets)
    }

    /// The asynchronous form of [`commit`](Self::commit).
    pub async fn commit_async(&self, group: &str, offsets: &[GroupOffset]) -> Result<()> {
        let (pending, then) = future_with(self.clone());
        unsafe { start_commit(Self::raw(Some(self)), None, group, offsets, then) };
        pending.await
    }

    /// OffsetFetch: the group's offsets, sorted by partition. If the request has `require_stable`,
    /// respond to a pending one with UNSTABLE_OFFSET_COMMIT (88).
    pub fn offsets(&self, group: &str) -> Result<Vec<GroupOffset>> {
        let (group, mut found) = (c_string(group)?, Vec::<GroupOffset>::new());
        let (store, context) = (Self::raw(Some(self)), (&raw mut found).cast());
        unsafe { check(ffi::oncelog_offsets_list(store, group.as_ptr(), 0, on_offset, context)) }?;
        Ok(found)
    }

    /// The asynchronous form of [`offsets`](Self::offsets).
    pub async fn offsets_async(&self, group: &str) -> Result<Vec<GroupOffset>> {
        let (this, group) = (self.clone(), group.to_owned());
        self.store.workers.run(Work::Read, move || this.offsets(&group)).await
    }

    fn commit_as(
        &self,
        verified: Option<&Verification>,
        group: &str,
        offsets: &[GroupOffset],
    ) -> Result<()> {
        with_commit(verified, group, offsets, |commit| unsafe {
            check(ffi::oncelog_offsets_commit_many(Self::raw(Some(self)), commit))
        })?
    }

    /// Blocks, but waits for no flush.
    fn start_verification(
        &self,
        producer: &TransactionalProducer,
        group: &str,
    ) -> Result<Verification> {
        let ((id, identity), group) = (producer.to_raw()?, c_string(group)?);
        let (store, group) = (Self::raw(Some(self)), group.as_ptr());
        let (mut guard, mut partition) = (0, 0);
        unsafe {
            check(ffi::oncelog_offsets_start_verification(store, group, &identity, &mut guard))?;
            check(ffi::oncelog_offsets_partition_of(store, group, &mut partition))?;
        }
        Ok(Verification { id, identity, guard, partition })
    }
}

impl Coordinator {
    /// TxnOffsetCommit: as [`OffsetStore::commit`], but the offsets take effect when the producer's
    /// transaction commits.
    pub fn commit_offsets(
        &self,
        producer: &TransactionalProducer,
        store: &OffsetStore,
        group: &str,
        offsets: &[GroupOffset],
    ) -> Result<()> {
        let verified = store.start_verification(producer, group)?;
        if producer.version == TransactionVersion::V2 {
            self.add_offsets(producer, group)?;
        } else {
            let (id, log) = (verified.id.as_ptr(), offsets_log(verified.partition));
            unsafe {
                check(ffi::oncelog_coordinator_verify(self.raw(), id, &verified.identity, &log, 1))
            }?;
        }
        store.commit_as(Some(&verified), group, offsets)
    }

    /// The asynchronous form of [`commit_offsets`](Self::commit_offsets).
    pub async fn commit_offsets_async(
        &self,
        producer: &TransactionalProducer,
        store: &OffsetStore,
        group: &str,
        offsets: &[GroupOffset],
    ) -> Result<()> {
        let (pending, then) = future_with((self.clone(), store.clone()));
        let (this, producer, store) = (self.clone(), producer.clone(), store.clone());
        let (group, offsets) = (group.to_owned(), offsets.to_vec());
        let begin = move || this.start_commit_offsets(&producer, &store, &group, offsets, then);
        self.store().workers.run(Work::Read, begin).await;
        pending.await
    }

    /// Each step starts the next in its callback. `then` must own a clone of `store`.
    fn start_commit_offsets(
        &self,
        producer: &TransactionalProducer,
        store: &OffsetStore,
        group: &str,
        offsets: Vec<GroupOffset>,
        then: Then<()>,
    ) {
        let verified = match store.start_verification(producer, group) {
            Ok(verified) => verified,
            Err(error) => return then(Err(error)),
        };
        let (log, name) = (offsets_log(verified.partition), group.to_owned());
        // Another clone could outlive the future, and delay the closing of a dropped store.
        let raw = AtomicPtr::new(OffsetStore::raw(Some(store)));
        let commit: Then<()> = Box::new(move |joined| match joined {
            Ok(()) => unsafe {
                start_commit(raw.into_inner(), Some(&verified), &name, &offsets, then)
            },
            Err(error) => then(Err(error)),
        });
        if producer.version == TransactionVersion::V2 {
            return self.start_add_offsets(producer, group, commit);
        }
        unsafe {
            start(commit, |context| {
                let (id, identity) = producer.to_raw()?;
                Ok(ffi::oncelog_coordinator_verify_async(
                    self.raw(),
                    id.as_ptr(),
                    &identity,
                    &log,
                    1,
                    resume_with_status,
                    context,
                ))
            });
        }
    }
}
