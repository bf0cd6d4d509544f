'use strict';
// Asks the broker every second and draws what it says.
const find = id => document.getElementById(id);
const count = n => Math.round(n).toLocaleString('en-US');
const windowMs = 10000;
const rowsMax = 25;
const slowTransactionMs = 60000;
const answers = [];          // of the last seconds, the newest at the end
const opened = new Set();    // groups whose partitions are shown

function element(name, attributes, ...children) {
  const out = document.createElement(name);
  for (const [key, value] of Object.entries(attributes || {})) out.setAttribute(key, value);
  out.append(...children);
  return out;
}

function spanText(ms) {
  const units = [[86400000, 'd'], [3600000, 'h'], [60000, 'min'], [1000, 's']];
  const [unit, name] = units.find(([unit]) => ms >= unit) || [1000, 's'];
  return Math.floor(Math.max(ms, 0) / unit) + ' ' + name;
}

function timeText(ns) {
  const units = [[1e9, 's'], [1e6, 'ms'], [1e3, 'µs']];
  const [unit, name] = units.find(([unit]) => ns >= unit) || [1, 'ns'];
  const value = ns / unit;
  return (value < 10 ? value.toFixed(1) : Math.round(value)) + ' ' + name;
}

// Rows of cells; a number is right-aligned, [text, class] is a cell with a class.
function table(label, head, rows) {
  const cell = (tag, value) => {
    const [content, style] = Array.isArray(value) ? value : [value, ''];
    const shown = typeof content === 'number' ? count(content) : content;
    const kind = (style + (typeof content === 'number' ? ' number' : '')).trim();
    return element(tag, kind ? {class: kind} : {}, shown);
  };
  const out = element('table', {'aria-label': label});
  out.append(element('thead', {}, element('tr', {}, ...head.map(name => cell('th', name)))));
  out.append(element('tbody', {}, ...rows.slice(0, rowsMax).map(
      row => element('tr', {}, ...row.map(value => cell('td', value))))));
  if (rows.length > rowsMax) out.append(element('caption', {}, moreText(rows.length)));
  return out;
}

const moreText = all => count(all - rowsMax) + ' more; use the filter to find them.';
const matches = name => name.toLowerCase().includes(find('filter').value.trim().toLowerCase());
const nameOf = place => place.topic + '-' + place.partition;
const isInternal = place => place.topic === '__consumer_offsets' ||
    place.topic === '__transaction_state';

// What grew per second since the oldest answer that is kept.
function rate(now, read) {
  const before = answers[0];
  const seconds = (now.nowMs - before.nowMs) / 1000;
  return seconds > 0 ? Math.max(read(now) - read(before), 0) / seconds : 0;
}

function heldText(partition, nowMs) {
  if (partition.trouble) return [partition.trouble, 'held'];
  if (partition.stable >= partition.end) return ['all of it', 'quiet'];
  const held = count(partition.end - partition.stable) + ' records before the end';
  const holder = partition.holder;
  if (!holder) return ['stop ' + held, 'held'];
  const who = holder.transactionalId ? 'transaction ' + holder.transactionalId
                                     : 'a transaction that this coordinator does not have open';
  return ['stop ' + held + ': ' + who + ' (producer ' + holder.producerId + ') is open since ' +
          spanText(nowMs - holder.sinceMs), 'held'];
}

function lagText(replica) {
  if (replica.lag < 0) return 'unknown';
  if (replica.role !== 'leader') return replica.lag ? count(replica.lag) + ' records' : 'none';
  return replica.followers.map(one => 'broker ' + one.node + ': ' +
                               (one.lag < 0 ? 'no fetch yet' : count(one.lag))).join(', ');
}

// The cells that only a member of a cluster has.
function replicaCells(replica) {
  if (!replica) return ['offline', '', ''];
  const role = replica.role === 'leader' ? 'leader'
      : replica.leader < 0 ? ['no leader', 'held'] : 'follows ' + replica.leader;
  const isr = replica.isr.join(',') + ' of ' + replica.replicas.join(',');
  const isShort = replica.isr.length < replica.replicas.length;
  return [role, [isr, isShort ? 'held' : ''], lagText(replica)];
}

function memberText(member) {
  return ' · broker ' + member.nodeId + ' (' + member.state + ', ' + member.mode + ' mode) · ' +
      'live brokers ' + (member.liveBrokers.join(',') || 'none') + ' · controller ' +
      (member.controller < 0 ? 'unknown' : member.controller) +
      ', last reached ' + Math.floor(member.controllerContactAgeMs / 1000) + ' s ago';
}

function topicTable(status, partitions, label) {
  const ends = place => answer => answer.ends.get(nameOf(place)) ?? place.end;
  return table(label, ['partition', ['first', 'number'], ['end', 'number'],
                       ['records/s', 'number'], ...(status.member ? ['role', 'ISR', 'lag'] : []),
                       'read-committed readers see'],
               partitions.map(one => [nameOf(one), one.start, one.end, rate(status, ends(one)),
                                      ...(status.member ? replicaCells(one.replica) : []),
                                      heldText(one, status.nowMs)]));
}

// [severity, text], or null for a healthy partition.
function problemOf(partition, nowMs) {
  const {trouble, damage, replica, holder} = partition;
  if (trouble) return [0, 'offline: ' + trouble];
  if (damage) return [0, 'corrupt: ' + damage];
  if (replica && replica.leader < 0) return [1, 'no leader'];
  if (replica && (replica.damaged || replica.incomplete)) return [1, 'being repaired'];
  if (holder && nowMs - holder.sinceMs > slowTransactionMs)
    return [2, 'read-committed consumers ' + heldText(partition, nowMs)[0]];
  if (replica && replica.isr.length < replica.replicas.length) return [3, 'under-replicated'];
  return null;
}

function drawTroubles(status) {
  const lines = status.offlineDirectories.map(path => 'Data directory ' + path + ' is offline.');
  for (const directory of status.directories.filter(one => one.full))
    lines.push('Data directory ' + directory.path + ' is full.');
  if (!status.coordinatorsOnline) lines.push('Consumer groups and transactions are unavailable.');
  if (status.member && status.member.fenced) lines.push('The broker is fenced, and leads nothing.');
  const parts = lines.map(line => element('p', {class: 'trouble'}, line));
  // The filter only reorders problems, so that it cannot hide them.
  const rows = status.partitions.map(one => [nameOf(one), problemOf(one, status.nowMs)])
      .filter(([, problem]) => problem)
      .sort((a, b) => matches(b[0]) - matches(a[0]) || a[1][0] - b[1][0])
      .map(([name, problem]) => [name, [problem[1], 'held']]);
  if (rows.length) parts.push(table('problems', ['partition', 'problem'], rows));
  find('troubles').replaceChildren(...(parts.length ? parts : [element('p', {}, 'None.')]));
}

function drawTopics(status) {
  const shown = status.partitions.filter(one => matches(nameOf(one)))
      .sort((a, b) => isInternal(a) - isInternal(b));
  const totals = new Map();
  for (const one of shown) {
    const [partitions, records, perSecond] = totals.get(one.topic) || [0, 0, 0];
    totals.set(one.topic, [
      partitions + 1, records + one.end - one.start,
      perSecond + rate(status, answer => answer.ends.get(nameOf(one)) ?? one.end)]);
  }
  const head = ['topic', ['partitions', 'number'], ['offsets', 'number'], ['records/s', 'number']];
  const rows = [...totals].map(([topic, sums]) => [topic, ...sums]);
  find('topics').replaceChildren(
      rows.length ? table('topics', head, rows) : element('p', {}, 'No topics.'));
  find('partitions').replaceChildren(topicTable(status, shown, 'partitions'));
}

function drawDisks(status) {
  find('disks').replaceChildren(table('disks', ['data directory', ['free MiB', 'number']],
      status.directories.map(
          one => [one.path, one.freeBytes < 0 ? ['unknown', 'number'] : one.freeBytes / 2 ** 20])));
}

function remember(name, open) {
  if (open) opened.add(name); else opened.delete(name);
}

function drawGroups(status) {
  const parts = status.groups.filter(group => matches(group.name)).map(group => {
    const lag = group.places.reduce((sum, place) => sum + Math.max(place.lag, 0), 0);
    const isPartial = group.places.some(place => place.lag < 0);
    const details = element('details', opened.has(group.name) ? {open: ''} : {},
        element('summary', {}, element('b', {}, group.name), ' · ' + group.state + ' · ' +
                count(group.members) + (group.members === 1 ? ' member' : ' members') + ' · ' +
                (isPartial ? 'at least ' : '') + count(lag) + ' records behind'),
        table('offsets of ' + group.name,
              ['partition', ['committed', 'number'], ['end', 'number'], ['behind', 'number'], ''],
              group.places.map(place => [
                nameOf(place), place.committed < 0 ? 'none' : place.committed,
                place.end >= 0 ? place.end : status.member ? 'no local replica in sync' : 'gone',
                place.lag < 0 ? 'unknown' : place.lag,
                place.pending ? 'a transaction has a newer one' : ''])));
    details.addEventListener('toggle', () => remember(group.name, details.open));
    return details;
  });
  find('groups').replaceChildren(
      ...(parts.length ? parts : [element('p', {}, 'No groups.')]));
}

function drawTransactions(status) {
  const open = status.transactions.filter(
      one => one.state === 'Ongoing' || one.state.startsWith('Prepare'));
  open.sort((a, b) => a.startMs - b.startMs);
  const others = status.transactionalIds - open.length;
  const shown = open.filter(one => matches(one.id));
  find('transactions').replaceChildren(
      ...(open.length ? [table('open transactions',
          ['id', 'state', 'since', 'producer', 'partitions'],
          shown.map(one => [one.id, one.state, spanText(status.nowMs - one.startMs),
                           one.producerId + ', epoch ' + one.epoch,
                           one.partitions.join(', ')]))] : []),
      element('p', {class: 'quiet'}, count(others) + ' transactional ' +
              (others === 1 ? 'id has' : 'ids have') + ' none open.'));
}

// What was counted since the oldest answer: [end in ns, count], rising.
function recent(status, step) {
  const before = new Map(answers.length > 1 ? answers[0].steps[step] : []);
  return status.steps[step].map(([end, n]) => [end, n - (before.get(end) || 0)])
      .filter(([, n]) => n > 0);
}

function quantile(buckets, part) {
  let left = part * buckets.reduce((sum, [, n]) => sum + n, 0);
  for (const [end, n] of buckets) {
    left -= n;
    if (left <= 0) return end;
  }
  return 0;
}

// A bar for each power of two, from a microsecond to some seconds.
function histogram(name, buckets) {
  const bars = new Array(24).fill(0);
  for (const [end, n] of buckets)
    bars[Math.min(Math.max(Math.ceil(Math.log2(end)) - 10, 0), bars.length - 1)] += n;
  const most = Math.max(...bars, 1);
  const svg = document.createElementNS('http://www.w3.org/2000/svg', 'svg');
  svg.setAttribute('viewBox', '0 0 240 60');
  svg.setAttribute('preserveAspectRatio', 'none');
  svg.setAttribute('role', 'img');
  svg.setAttribute('aria-label', 'durations of ' + name + ', from 1 µs to 8 s');
  bars.forEach((n, i) => {
    const bar = document.createElementNS('http://www.w3.org/2000/svg', 'rect');
    const height = n ? Math.max(n / most * 58, 1.5) : 0;
    for (const [key, value] of Object.entries({x: i * 10 + 1, y: 60 - height, width: 8, height}))
      bar.setAttribute(key, value);
    svg.append(bar);
  });
  return svg;
}

function drawSteps(status) {
  find('steps').replaceChildren(element('div', {class: 'steps'}, ...Object.keys(status.steps).map(
      step => {
        const buckets = recent(status, step);
        const told = buckets.length ? 'half within ' + timeText(quantile(buckets, 0.5)) +
            ', 99 % within ' + timeText(quantile(buckets, 0.99)) : 'nothing lately';
        return element('div', {}, element('h3', {}, step), element('p', {}, told),
                       histogram(step, buckets));
      })));
}

function draw(status) {
  status.ends = new Map(status.partitions.map(one => [nameOf(one), one.end]));
  if (!answers.includes(status)) answers.push(status);
  while (answers.length > 2 && status.nowMs - answers[0].nowMs > windowMs) answers.shift();
  const facts = find('facts');
  facts.classList.remove('lost');
  facts.replaceChildren(
      element('b', {}, count(rate(status, one => one.appends)) + ' appends/s'), ', ' +
      count(rate(status, one => one.appendedBytes) / 1024) + ' KiB/s · cluster ' +
      status.clusterId + (status.member ? memberText(status.member) : '') + ' · ' +
      new Date(status.nowMs).toISOString().slice(11, 19) + ' UTC');
  drawTroubles(status);
  drawTopics(status);
  drawDisks(status);
  drawGroups(status);
  drawTransactions(status);
  drawSteps(status);
}

async function refresh() {
  try {
    const answer = await fetch('/summary.json');
    if (!answer.ok) throw new Error(answer.statusText);
    draw(await answer.json());
  } catch (error) {
    find('facts').classList.add('lost');
    find('facts').textContent = 'The broker does not answer. What is below is what it said last.';
    answers.length = 0;  // its counters begin anew with it
  }
  setTimeout(refresh, 1000);
}
find('filter').addEventListener('input', () => answers.length && draw(answers.at(-1)));
refresh();
