//! One call that opens everything that producers and consumers need.

use crate::handle::{Handle, c_string, config};
use crate::{Consumer, Coordinator, OffsetStore, Producer, Result, Settings, Store};
use crate::{error::check, ffi, store::Listener, store::c_path};
use std::{ffi::CStr, iter, path::Path, ptr, sync::Arc};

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

/// A store with its logs, offset store and coordinator.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[allow(missing_docs)]
pub struct Backend {
    pub coordinator: Coordinator,
    pub offsets: OffsetStore,
    pub store: Store,
}

impl Backend {
    /// Opens the store in `path`, and creates the missing partitions of `topics`. Make the same
    /// call at every start. It uses the shared journal, and prints warnings and errors to standard
    /// error.
    pub fn open_at(path: impl AsRef<Path>, topics: &[Topic]) -> Result<Self> {
        Self::open_by(Some(&c_path(path.as_ref())?), &[""; 0], topics, Default::default(), None)
    }

    /// The same with further settings, and a listener in place of standard error.
    pub fn open_at_with_options(
        path: impl AsRef<Path>,
        topics: &[Topic],
        options: BackendOptions,
        listener: impl Fn(&str) + Send + Sync + 'static,
    ) -> Result<Self> {
        let path = c_path(path.as_ref())?;
        Self::open_by(Some(&path), &[""; 0], topics, options, Some(Arc::new(listener)))
    }

    /// Opens the store in `paths` with `settings`, and creates the missing partitions of `topics`.
    /// Make the same call at every start. [`Store::find_log`] returns a log.
    pub fn open(paths: &[impl AsRef<Path>], topics: &[Topic], settings: Settings) -> Result<Self> {
        let options = BackendOptions { store: settings, ..Default::default() };
        Self::open_by(None, paths, topics, options, None)
    }

    /// The same with all settings, and a listener as for [`Store::open_with_listener`].
    pub fn open_with_options(
        paths: &[impl AsRef<Path>],
        topics: &[Topic],
        options: BackendOptions,
        listener: impl Fn(&str) + Send + Sync + 'static,
    ) -> Result<Self> {
        Self::open_by(None, paths, topics, options, Some(Arc::new(listener)))
    }

    /// With `at`, it has the defaults of `open_at`, and `paths` is empty.
    fn open_by(
        at: Option<&CStr>,
        paths: &[impl AsRef<Path>],
        topics: &[Topic],
        options: BackendOptions,
        listener: Option<Listener>,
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
        let store = Store::open_by(paths, options.store, listener, |config, listener, context| {
            let raw = ffi::BackendOptions {
                topics: topics.as_ptr(),
                topic_count: topics.len(),
                offsets_config: of_offsets.get(),
                coordinator_config: of_coordinator.get(),
                listener,
                context,
                ..Default::default()
            };
            let (offsets, coordinator) = (&mut offsets, &mut coordinator);
            unsafe {
                Handle::open(ffi::oncelog_store_free, |out| match at.map(CStr::as_ptr) {
                    Some(at) => {
                        ffi::oncelog_backend_open_at(at, config, &raw, out, offsets, coordinator)
                    }
                    None => ffi::oncelog_backend_open(config, &raw, out, offsets, coordinator),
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

    /// [`Consumer::subscribe`] on this backend.
    pub fn subscribe(&self, topics: &[&str], settings: Settings) -> Result<Consumer> {
        Consumer::subscribe(&self.store, Some(&self.offsets), topics, settings)
    }

    /// [`Consumer::open`] on this backend.
    pub fn open_consumer(
        &self,
        partitions: &[(&str, i32)],
        settings: Settings,
    ) -> Result<Consumer> {
        Consumer::open(&self.store, Some(&self.offsets), partitions, settings)
    }

    /// Deletes the records of `topic` that all `groups` have committed, and frees their space.
    /// It postpones small deletions, so call it after every commit.
    pub fn delete_consumed(&self, topic: &str, groups: &[&str]) -> Result<()> {
        let (offsets, topic) = (OffsetStore::raw(Some(&self.offsets)), c_string(topic)?);
        let groups = groups.iter().copied().map(c_string).collect::<Result<Vec<_>>>()?;
        let names: Vec<_> = groups.iter().map(|group| group.as_ptr()).collect();
        let (first, count) = (names.as_ptr(), names.len());
        unsafe {
            check(ffi::oncelog_offsets_delete_consumed(offsets, topic.as_ptr(), first, count))
        }
    }

    /// Closes the coordinator and the store at once, and reports the first error.
    pub fn close(self) -> Result<()> {
        self.coordinator.close().and(self.store.close())
    }
}
