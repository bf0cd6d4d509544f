//! One call that opens everything that producers and consumers need.

use crate::handle::{c_string, config, Handle};
use crate::{ffi, store::on_event};
use crate::{Consumer, Coordinator, OffsetStore, Producer, Result, Settings, Store};
use std::{iter, path::Path, ptr, sync::Arc};

/// A topic for [`Backend::open`].
#[derive(Clone, Copy, Debug)]
pub struct Topic<'a> {
    /// Without a partition number.
    pub name: &'a str,
    /// The minimum number of partitions. Missing ones are created, and none is deleted.
    pub partitions: i32,
    /// The stored settings to change in every partition.
    pub settings: Settings<'a>,
}

impl<'a> Topic<'a> {
    /// A topic with one partition that keeps its stored settings.
    pub fn new(name: &'a str) -> Self {
        Self { name, partitions: 1, settings: &[] }
    }
}

/// The settings of each component, for [`Backend::open_with_options`].
#[derive(Clone, Copy, Debug, Default)]
#[allow(missing_docs)]
pub struct BackendOptions<'a> {
    pub store: Settings<'a>,
    pub offsets: Settings<'a>,
    pub coordinator: Settings<'a>,
}

/// A store with its logs, offset store and coordinator. Its transactional producers collect
/// records in batches even without `linger.ms`.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[allow(missing_docs)]
pub struct Backend {
    pub coordinator: Coordinator,
    pub offsets: OffsetStore,
    pub store: Store,
}

impl Backend {
    /// Opens the store in `paths` with `settings`, and creates the missing partitions of `topics`.
    /// Make the same call at every start. [`Store::find_log`] returns a log.
    pub fn open(paths: &[impl AsRef<Path>], topics: &[Topic], settings: Settings) -> Result<Self> {
        let options = BackendOptions { store: settings, ..Default::default() };
        Self::open_with_options(paths, topics, options, |_| {})
    }

    /// The same with all settings, and a listener as for [`Store::open_with_listener`].
    pub fn open_with_options(
        paths: &[impl AsRef<Path>],
        topics: &[Topic],
        options: BackendOptions,
        listener: impl Fn(&str) + Send + Sync + 'static,
    ) -> Result<Self> {
        let convert = |topic: &Topic| Ok((c_string(topic.name)?, config(topic.settings)?));
        let converted = topics.iter().map(convert).collect::<Result<Vec<_>>>()?;
        let topics: Vec<_> = iter::zip(topics, &converted)
            .map(|(topic, (name, config))| ffi::Topic {
                name: name.as_ptr(),
                partitions: topic.partitions.into(),
                config: config.get(),
                ..Default::default()
            })
            .collect();
        let (of_offsets, of_coordinator) = (config(options.offsets)?, config(options.coordinator)?);
        let (mut offsets, mut coordinator) = (ptr::null_mut(), ptr::null_mut());
        let store = Store::open_by(paths, options.store, Arc::new(listener), |config, context| {
            let raw = ffi::BackendOptions {
                topics: topics.as_ptr(),
                topic_count: topics.len(),
                offsets_config: of_offsets.get(),
                coordinator_config: of_coordinator.get(),
                listener: Some(on_event),
                context,
                ..Default::default()
            };
            unsafe {
                Handle::open(ffi::oncelog_store_free, |out| {
                    ffi::oncelog_backend_open(config, &raw, out, &mut offsets, &mut coordinator)
                })
            }
        })?;
        let offsets = unsafe { Handle::from_raw(ffi::oncelog_offsets_free, offsets) };
        let coordinator = unsafe { Handle::from_raw(ffi::oncelog_coordinator_free, coordinator) };
        Ok(Self {
            coordinator: Coordinator::new(coordinator, store.shared.clone()),
            offsets: OffsetStore::new(offsets, store.shared.clone()),
            store,
        })
    }

    /// [`Producer::open`] on this backend.
    pub fn open_producer(&self, settings: Settings) -> Result<Producer> {
        Producer::open(&self.coordinator, Some(&self.offsets), settings)
    }

    /// [`Consumer::open`] on this backend.
    pub fn open_consumer(
        &self,
        partitions: &[(&str, i32)],
        settings: Settings,
    ) -> Result<Consumer> {
        Consumer::open(&self.store, Some(&self.offsets), partitions, settings)
    }

    /// Closes the coordinator and the store at once, and reports the first error.
    pub fn close(self) -> Result<()> {
        self.coordinator.close().and(self.store.close())
    }
}
