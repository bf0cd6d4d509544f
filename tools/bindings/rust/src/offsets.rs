//! The calls of a broker for OffsetCommit, TxnOffsetCommit and OffsetFetch.

use crate::handle::{c_string, owned_string};
use crate::{callback, error::check, ffi, workers::Work};
use crate::{Coordinator, OffsetStore, Result, TransactionVersion, TransactionalProducer};
use std::{ffi::CStr, ffi::CString, os::raw::c_void, ptr};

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

impl OffsetStore {
    /// OffsetCommit: stores the offsets atomically and durably. Checking the group's members, and
    /// that the partitions exist, is left to the caller.
    pub fn commit(&self, group: &str, offsets: &[GroupOffset]) -> Result<()> {
        self.commit_as(None, 0, &c_string(group)?, offsets)
    }

    /// The asynchronous form of [`commit`](Self::commit).
    pub async fn commit_async(&self, group: &str, offsets: &[GroupOffset]) -> Result<()> {
        let (this, group, offsets) = (self.clone(), group.to_owned(), offsets.to_vec());
        self.store.workers.run(Work::Write, move || this.commit(&group, &offsets)).await
    }

    /// OffsetFetch: the group's offsets, sorted by partition. If the request has `require_stable`,
    /// respond to a pending one with UNSTABLE_OFFSET_COMMIT (88).
    pub fn offsets(&self, group: &str) -> Result<Vec<GroupOffset>> {
        let (group, mut found) = (c_string(group)?, Vec::<GroupOffset>::new());
        let (store, context) = (Self::raw(Some(self)), ptr::addr_of_mut!(found).cast());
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
        identity: Option<&ffi::Identity>,
        guard: i64,
        group: &CStr,
        offsets: &[GroupOffset],
    ) -> Result<()> {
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
        let commit = ffi::OffsetCommit {
            group: group.as_ptr(),
            offsets: offsets.as_ptr(),
            offset_count: offsets.len(),
            identity: identity.map_or(ptr::null(), |identity| identity),
            guard,
            flags: ffi::COMMIT_ALLOW_NEGATIVE,
            ..Default::default()
        };
        unsafe { check(ffi::oncelog_offsets_commit_many(Self::raw(Some(self)), &commit)) }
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
        let ((id, identity), name) = (producer.to_raw()?, c_string(group)?);
        let (raw, mut guard, mut partition) = (OffsetStore::raw(Some(store)), 0, 0);
        unsafe {
            check(ffi::oncelog_offsets_start_verification(
                raw,
                name.as_ptr(),
                &identity,
                &mut guard,
            ))
        }?;
        if producer.version == TransactionVersion::V2 {
            self.add_offsets(producer, group)?;
        } else {
            unsafe {
                check(ffi::oncelog_offsets_partition_of(raw, name.as_ptr(), &mut partition))
            }?;
            let topic = b"__consumer_offsets\0".as_ptr().cast();
            let log = ffi::Partition { topic, partition: partition.into() };
            unsafe {
                check(ffi::oncelog_coordinator_verify(self.raw(), id.as_ptr(), &identity, &log, 1))
            }?;
        }
        store.commit_as(Some(&identity), guard, &name, offsets)
    }

    /// The asynchronous form of [`commit_offsets`](Self::commit_offsets).
    pub async fn commit_offsets_async(
        &self,
        producer: &TransactionalProducer,
        store: &OffsetStore,
        group: &str,
        offsets: &[GroupOffset],
    ) -> Result<()> {
        let (producer, store) = (producer.clone(), store.clone());
        let (group, offsets) = (group.to_owned(), offsets.to_vec());
        self.on_worker(move |this| this.commit_offsets(&producer, &store, &group, &offsets)).await
    }
}
