'use strict';
// Draws the data of the page. Places are bytes of the log, offsets count from the first segment's.
(() => {
const find = id => document.getElementById(id);
const data = JSON.parse(find('data').textContent);
const origin = BigInt(data.origin);
const count = n => n.toLocaleString('en-US');
const offset = n => (origin + BigInt(Math.round(n))).toLocaleString('en-US');
const plainOffset = n => String(origin + BigInt(Math.round(n)));
const states = ['committed', 'aborted', 'open'];
const kinds = ['batch', 'transactional batch', 'COMMIT marker', 'ABORT marker', 'control batch',
               'batches of several kinds'];
const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

function sizeText(bytes) {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  for (; bytes >= 1024 && unit < 4; ++unit) bytes /= 1024;
  return (unit && bytes < 100 ? bytes.toFixed(1) : count(Math.round(bytes))) + ' ' + units[unit];
}

function timeText(ms) {
  if (ms < 0) return 'none';
  return ms < 2.5e14 ? new Date(ms).toISOString().replace('T', ' ').replace('Z', ' UTC') : ms + ' ms';
}

function spanText(ms) {
  const units = [[86400000, 'd'], [3600000, 'h'], [60000, 'min'], [1000, 's'], [1, 'ms']];
  const at = Math.max(units.findIndex(([unit]) => ms >= unit), 0);
  const [unit, name] = units[at];
  const rest = at < 3 ? Math.floor(ms % unit / units[at + 1][0]) : 0;
  return Math.floor(ms / unit) + ' ' + name + (rest ? ' ' + rest + ' ' + units[at + 1][1] : '');
}

// Rows of zig-zag varints; a + before a column's name: the difference to the row before.
function decode(text, names, rows) {
  const bytes = atob(text);
  const columns = names.map(() => new Float64Array(rows));
  let at = 0;
  for (let row = 0; row < rows; ++row) {
    for (let i = 0; i < names.length; ++i) {
      let value = 0, scale = 1, byte;
      do {
        byte = bytes.charCodeAt(at++);
        value += (byte & 127) * scale;
        scale *= 128;
      } while (byte & 128);
      value = value % 2 ? -(value + 1) / 2 : value / 2;
      columns[i][row] = names[i][0] === '+' && row ? columns[i][row - 1] + value : value;
    }
  }
  return Object.fromEntries(names.map((name, i) => [name.replace('+', ''), columns[i]]));
}

for (const lane of data.lanes) {
  lane.batches = decode(lane.batchData, data.batchColumns, lane.batchRows);
  lane.txns = decode(lane.txnData, data.txnColumns, lane.txnRows);
}

// The last index whose value is at most `value`, -1 when there is none.
function floorIndex(sorted, value) {
  let low = 0, high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle] <= value) low = middle + 1; else high = middle;
  }
  return low - 1;
}

// All batches by place, to turn bytes into offsets and back.
const ladder = (() => {
  const rows = data.lanes.flatMap(lane => Array.from(
      lane.batches.begin, (begin, i) => [begin, lane.batches.offset[i], lane.batches.bytes[i],
                                         lane.batches.offsets[i]]));
  rows.sort((a, b) => a[0] - b[0]);
  const column = i => Float64Array.from(rows, row => row[i]);
  return {begin: column(0), offset: column(1), bytes: column(2), offsets: column(3)};
})();

function offsetAt(byte) {
  const i = floorIndex(ladder.begin, byte);
  if (i < 0) return 0;
  const part = Math.min((byte - ladder.begin[i]) / ladder.bytes[i], 1);
  return ladder.offset[i] + part * ladder.offsets[i];
}

function byteAt(wanted) {
  const i = floorIndex(ladder.offset, wanted);
  if (i < 0) return 0;
  const part = Math.min((wanted - ladder.offset[i]) / Math.max(ladder.offsets[i], 1), 1);
  return ladder.begin[i] + part * ladder.bytes[i];
}

// ---- the visible part
const canvas = find('log'), overview = find('overview');
const whole = Math.max(data.bytes, 1);
const view = {from: 0, to: whole};
const top = {ruler: 12, flags: 20, segments: 56, files: 86, lanes: 108};
const laneHeight = 28;
let left = 140, selected = null, colours = {}, waiting = false;

const plotWidth = () => Math.max(canvas.clientWidth - left - 8, 50);
const x = byte => left + (byte - view.from) / (view.to - view.from) * plotWidth();
const byteOf = px => view.from + (px - left) / plotWidth() * (view.to - view.from);

function show(from, to) {
  const span = Math.min(Math.max(to - from, 200), whole);
  view.from = Math.min(Math.max((from + to - span) / 2, 0), whole - span);
  view.to = view.from + span;
  if (waiting) return;
  waiting = true;
  requestAnimationFrame(() => { waiting = false; draw(); });
}

function zoom(factor, byte = (view.from + view.to) / 2) {
  const from = byte - (byte - view.from) / factor;
  show(from, from + (view.to - view.from) / factor);
}

function prepare(element, height) {
  const ratio = window.devicePixelRatio || 1;
  element.style.height = height + 'px';
  element.width = Math.round(element.clientWidth * ratio);
  element.height = Math.round(height * ratio);
  const g = element.getContext('2d');
  g.setTransform(ratio, 0, 0, ratio, 0, 0);
  g.font = '12px system-ui, sans-serif';
  g.textBaseline = 'middle';
  return g;
}

function hatch(g, colour) {
  const tile = document.createElement('canvas');
  tile.width = tile.height = 6;
  const t = tile.getContext('2d');
  t.strokeStyle = colour;
  t.lineWidth = 1.4;
  t.beginPath();
  for (const shift of [-6, 0, 6]) { t.moveTo(shift, 6); t.lineTo(shift + 6, 0); }
  t.stroke();
  return g.createPattern(tile, 'repeat');
}

function readColours(g) {
  const style = getComputedStyle(document.documentElement);
  for (const name of ['ground', 'ink', 'quiet', 'line', 'bad', 'committed', 'aborted', 'open',
                      'plain', 'batch', 'band', 'shade'])
    colours[name] = style.getPropertyValue('--' + name).trim();
  colours.abortedHatch = hatch(g, colours.aborted);
  colours.badHatch = hatch(g, colours.bad);
  colours.quietHatch = hatch(g, colours.quiet);
}

function clipped(g, text, width) {
  if (g.measureText(text).width <= width) return text;
  while (text && g.measureText(text + '…').width > width) text = text.slice(0, -1);
  return text + '…';
}

function drawRuler(g) {
  const from = offsetAt(view.from), to = offsetAt(view.to);
  const rough = Math.max((to - from) / (plotWidth() / 110), 1);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = Math.max([1, 2, 5, 10].find(n => n * power >= rough) * power, 1);
  const shift = Number(origin % BigInt(step));
  g.textAlign = 'center';
  let free = left - 40;
  for (let at = Math.ceil((from + shift) / step) * step - shift; at <= to; at += step) {
    const px = x(byteAt(at)), half = g.measureText(offset(at)).width / 2 + 10;
    if (px - half < free || px + half > left + plotWidth() + 16) continue;
    g.fillStyle = colours.line;
    g.fillRect(px, top.ruler + 7, 1, 5);
    g.fillStyle = colours.quiet;
    g.fillText(offset(at), px, top.ruler - 2);
    free = px + half;
  }
  g.textAlign = 'left';
  g.fillStyle = colours.quiet;
  g.fillText('offset', 0, top.ruler - 2);
}

function drawSegments(g) {
  g.fillStyle = colours.quiet;
  g.fillText('segments', 0, top.segments + 11);
  let last = -1;
  data.segments.forEach((segment, i) => {
    const x1 = Math.max(x(segment.begin), left), x2 = Math.min(x(segment.begin + segment.bytes),
                                                              left + plotWidth());
    if (x2 < left || x1 > left + plotWidth() || Math.floor(x2) === last) return;
    last = Math.floor(x2);
    g.fillStyle = i % 2 ? colours.shade : colours.band;
    g.fillRect(x1, top.segments, Math.max(x2 - x1, 1), 22);
    g.fillStyle = colours.quiet;
    if (x(segment.begin) >= left) g.fillRect(x1, top.segments, 1, 22);
    const name = offset(segment.base) + ' · ' + sizeText(segment.bytes);
    if (x2 - x1 > 60) g.fillText(clipped(g, name, x2 - x1 - 14), x1 + 7, top.segments + 11);
  });
  for (const hole of data.holes) {
    const x1 = Math.max(x(hole.begin), left), x2 = Math.min(x(hole.end), left + plotWidth());
    if (x2 < left || x1 > left + plotWidth()) continue;
    g.fillStyle = hole.damaged ? colours.badHatch : colours.quietHatch;
    g.fillRect(x1, top.segments, Math.max(x2 - x1, 2), canvas.clientHeight - top.segments);
  }
}

function drawFiles(g) {
  g.fillStyle = colours.quiet;
  g.fillText('checkpoints', 0, top.files + 9);
  let free = left - 5;
  for (const mark of data.marks) {
    const px = x(mark.at);
    if (!mark.small || px < free || px > left + plotWidth() + 1) continue;
    const y = top.files + 9;
    g.beginPath();
    if (mark.kind === 'snapshot') {
      g.moveTo(px, y - 5); g.lineTo(px + 5, y + 4); g.lineTo(px - 5, y + 4);
    } else if (mark.kind === 'epoch') {
      g.rect(px - 1, y - 5, 2, 10);
    } else {
      g.arc(px, y, 4, 0, 7);
    }
    g.fill();
    free = px + 8;
  }
}

function drawTxns(g, txns, y) {
  let drawn = '';
  for (let i = 0; i < txns.begin.length; ++i) {
    const state = states[txns.state[i]];
    const end = state === 'open' ? data.bytes : txns.begin[i] + txns.bytes[i];
    if (end < view.from || txns.begin[i] > view.to) continue;
    const x1 = Math.max(x(txns.begin[i]), left - 4), x2 = Math.min(x(end), left + plotWidth() + 4);
    const width = Math.max(x2 - x1, 1), key = state + Math.floor(x1);
    if (width <= 1 && key === drawn) continue;
    drawn = key;
    if (state === 'open') {
      g.strokeStyle = colours.open;
      g.lineWidth = 2;
      g.strokeRect(x1 + 1, y + 4, Math.max(width - 2, 1), 20);
    } else {
      g.fillStyle = state === 'committed' ? colours.committed
                  : width > 6 ? colours.abortedHatch : colours.aborted;
      g.fillRect(x1, y + 4, width > 3 ? width - 1 : width, 20);
      if (state === 'aborted' && width > 6) {
        g.strokeStyle = colours.aborted;
        g.lineWidth = 1;
        g.strokeRect(x1 + .5, y + 4.5, width - 2, 19);
      }
    }
  }
}

function drawBatches(g, batches, y) {
  let drawn = -1;
  for (let i = Math.max(floorIndex(batches.begin, view.from), 0); i < batches.begin.length; ++i) {
    if (batches.begin[i] > view.to) break;
    const x1 = x(batches.begin[i]), width = x(batches.begin[i] + batches.bytes[i]) - x1;
    if (x1 + width < left || (width < 1 && Math.floor(x1) === drawn)) continue;
    drawn = Math.floor(x1);
    const kind = batches.kind[i], marker = kind === 2 || kind === 3;
    g.fillStyle = kind === 3 ? colours.aborted : kind === 0 ? colours.plain : colours.batch;
    const from = Math.max(x1, left);
    const shown = Math.max(width > 4 ? x1 + width - 1 - from : x1 + width - from, 1);
    g.fillRect(from, y + (marker ? 4 : 10), marker ? Math.min(shown, 4) : shown, marker ? 20 : 8);
  }
}

function drawLanes(g) {
  data.lanes.forEach((lane, i) => {
    const y = top.lanes + i * laneHeight;
    g.fillStyle = colours.line;
    g.fillRect(0, y, canvas.clientWidth, 1);
    g.fillStyle = colours.ink;
    g.fillText(clipped(g, lane.name, left - 12), 0, y + 14);
    g.save();
    g.beginPath();
    g.rect(left, y, plotWidth(), laneHeight);
    g.clip();
    drawTxns(g, lane.txns, y);
    drawBatches(g, lane.batches, y);
    if (selected && selected.lane === i) {
      const [begin, bytes] = selected.place;
      g.strokeStyle = colours.ink;
      g.lineWidth = 2;
      g.strokeRect(x(begin) - 1, y + 2, Math.max(x(begin + bytes) - x(begin), 2) + 2, 24);
    }
    g.restore();
  });
}

// Offsets that lie at one place share a line and its flag.
function drawFlags(g) {
  const places = new Map();
  for (const mark of data.marks) {
    if (!mark.small) places.set(mark.at, [...places.get(mark.at) || [], mark]);
  }
  const bottom = canvas.clientHeight, free = [left, left];
  for (const [at, marks] of [...places].sort((a, b) => a[0] - b[0])) {
    const px = Math.min(x(at), left + plotWidth() - 1);
    if (at < view.from || at > view.to) continue;
    const held = marks.some(mark => mark.kind === 'lastStable') && data.held;
    const text = marks.map(mark => mark.name).join(' = ');
    const width = g.measureText(text).width + 8;
    const toLeft = px + width > left + plotWidth();
    const start = toLeft ? px - width : px;
    const row = free[0] <= start + 1 ? 0 : 1;
    free[row] = start + width + 6;
    g.fillStyle = held ? colours.open : colours.quiet;
    g.fillRect(px, top.flags + row * 15 + 2, 1, bottom);
    g.textAlign = toLeft ? 'right' : 'left';
    g.fillText(text, toLeft ? px - 5 : px + 5, top.flags + row * 15 + 9);
  }
  g.textAlign = 'left';
}

function drawShades(g) {
  const at = kind => data.marks.find(mark => mark.kind === kind).at;
  const paint = (from, to) => {
    const x1 = Math.max(x(from), left), x2 = Math.min(x(to), left + plotWidth());
    if (x2 > x1) g.fillRect(x1, top.lanes, x2 - x1, canvas.clientHeight - top.lanes);
  };
  g.fillStyle = colours.band;
  paint(at('lastStable'), at('highWatermark'));
  g.fillStyle = colours.quietHatch;
  paint(0, at('logStart'));
}

function drawOverview() {
  const g = prepare(overview, 30), width = plotWidth();
  const place = byte => left + byte / whole * width;
  g.fillStyle = colours.quiet;
  g.fillText('whole log', 0, 15);
  data.segments.forEach((segment, i) => {
    g.fillStyle = i % 2 ? colours.shade : colours.band;
    g.fillRect(place(segment.begin), 8, Math.max(place(segment.begin + segment.bytes) -
                                                 place(segment.begin), 1), 14);
  });
  for (const hole of data.holes) {
    if (!hole.damaged) continue;
    g.fillStyle = colours.bad;
    g.fillRect(place(hole.begin), 8, Math.max(place(hole.end) - place(hole.begin), 3), 14);
  }
  for (const txn of data.open) {
    g.fillStyle = colours.open;
    if (txn.begin >= 0) g.fillRect(place(txn.begin), 14, place(data.bytes) - place(txn.begin), 2);
  }
  const x1 = place(view.from), x2 = place(view.to);
  g.strokeStyle = colours.ink;
  g.lineWidth = 1.5;
  g.strokeRect(x1 + .75, 4.75, Math.max(x2 - x1 - 1.5, 4), 20.5);
}

function placePills() {
  for (const pill of document.querySelectorAll('.pill')) {
    const txn = data.open[pill.dataset.txn];
    const end = Math.min(x(data.bytes), left + plotWidth());
    pill.hidden = x(txn.begin) > left + plotWidth() - 40;
    pill.style.left = end - 4 + 'px';
    pill.style.top = canvas.offsetTop + top.lanes + txn.lane * laneHeight + 6 + 'px';
  }
}

function draw() {
  left = canvas.clientWidth < 700 ? 92 : 140;
  const g = prepare(canvas, top.lanes + data.lanes.length * laneHeight + 6);
  readColours(g);
  drawShades(g);
  drawFlags(g);
  drawRuler(g);
  drawSegments(g);
  drawFiles(g);
  drawLanes(g);
  drawOverview();
  placePills();
}

// ---- details
function element(name, text, parent) {
  const made = document.createElement(name);
  if (text !== undefined) made.textContent = text;
  if (parent) parent.append(made);
  return made;
}

function section(title, rows, notes = []) {
  const box = find('details');
  element('h2', title, box);
  const list = element('dl', undefined, box);
  for (const [name, value] of rows) {
    if (value === undefined || value === '') continue;
    element('dt', name, list);
    element('dd', value, list);
  }
  for (const [text, command] of notes) {
    const line = element('p', text + (command ? ' ' : ''), box);
    if (command) element('code', command, line);
  }
}

const range = (first, length) => offset(first) + (length > 1 ? ' to ' + offset(first + length - 1) : '');

function describeBatch(lane, i) {
  const b = lane.batches, one = b.batches[i] === 1;
  const segment = data.segments[floorIndex(data.segments.map(s => s.begin), b.begin[i])];
  const dump = 'oncelog dump ' + data.directory + ' --records --from ' + plainOffset(b.offset[i]) +
               ' --to ' + plainOffset(b.offset[i] + b.offsets[i]);
  section(one ? kinds[b.kind[i]] : count(b.batches[i]) + ' batches, drawn as one', [
    ['offsets', range(b.offset[i], b.offsets[i])],
    ['records', count(b.records[i])],
    ['size', sizeText(b.bytes[i])],
    ['place', segment.file + ' at byte ' + count(b.begin[i] - segment.begin)],
    ['producer', lane.producerId < 0 && b.producerId[i] < 0 ? 'none'
        : one || lane.producerId >= 0 ? b.producerId[i] + ', epoch ' + b.producerEpoch[i] : 'several'],
    ['sequence', one && b.sequence[i] >= 0 ? 'from ' + count(b.sequence[i]) : ''],
    ['newest record', timeText(b.time[i])],
    ['leader epoch', one ? String(b.leaderEpoch[i]) : ''],
    ['compression', one ? codecs[b.codec[i]] || 'unknown' : ''],
  ], [['Its records:', dump]]);
}

function describeOpen(txn) {
  const notes = [];
  if (txn.status !== 'unknown')
    notes.push(['According to __transaction_state, this transaction is ' + txn.status + '.']);
  if (txn.lateWrite)
    notes.push(['Possibly opened by a late write, which the coordinator will never end.']);
  notes.push(['Released by the marker ABORT, producer ' + txn.producerId + ', epoch ' +
              txn.producerEpoch + ', coordinator epoch ' + txn.releasedBy.coordinatorEpoch +
              '. With no broker running:',
              'oncelog abort-txn ' + data.directory + ' ' + txn.firstOffset]);
  section('open transaction', [
    ['producer', txn.producerId + ', epoch ' + txn.producerEpoch],
    ['offsets', BigInt(txn.firstOffset).toLocaleString('en-US') + ' to ' +
                BigInt(txn.lastOffset).toLocaleString('en-US')],
    ['records', count(txn.records) + ' in ' + count(txn.batches) + ' batches'],
    ['last write', timeText(txn.lastTimestamp) +
                   (txn.ageMs > 0 ? ', ' + spanText(txn.ageMs) + ' before this page was created' : '')],
  ], notes);
}

function describeTxn(lane, i) {
  const t = lane.txns, state = states[t.state[i]];
  const open = data.open.find(txn => txn.producerId === t.producerId[i]);
  if (state === 'open' && open) return describeOpen(open);
  const many = t.count[i] > 1;
  section(many ? count(t.count[i]) + ' transactions, ' + state : state + ' transaction', [
    ['producer', many && lane.producerId < 0 ? 'several' : String(t.producerId[i])],
    ['offsets', range(t.offset[i], t.offsets[i] + 1)],
    ['records', count(t.records[i]) + ' in ' + count(t.batches[i]) + ' batches'],
  ]);
}

function select(what) {
  selected = what;
  find('details').replaceChildren();
}

// The transaction around a place; of several the shortest.
function txnAt(lane, byte) {
  const t = lane.txns, slack = 3 / plotWidth() * (view.to - view.from);
  let best = -1;
  for (let i = 0; i < t.begin.length; ++i) {
    const end = t.state[i] === 2 ? data.bytes : t.begin[i] + t.bytes[i];
    if (byte < t.begin[i] - slack || byte > end + slack) continue;
    if (best < 0 || t.bytes[i] < t.bytes[best]) best = i;
  }
  return best;
}

function pickInLane(index, byte) {
  const lane = data.lanes[index], b = lane.batches;
  const slack = 4 / plotWidth() * (view.to - view.from);
  let batch = floorIndex(b.begin, byte + slack);
  if (batch >= 0 && byte > b.begin[batch] + b.bytes[batch] + slack) batch = -1;
  const txn = txnAt(lane, byte);
  if (batch < 0 && txn < 0) return;
  const place = batch < 0 ? [lane.txns.begin[txn], lane.txns.bytes[txn]]
                          : [b.begin[batch], b.bytes[batch]];
  select({lane: index, place});
  if (batch >= 0) describeBatch(lane, batch);
  if (txn >= 0) describeTxn(lane, txn);
}

function pickSegment(byte) {
  const i = floorIndex(data.segments.map(segment => segment.begin), byte);
  if (i < 0) return;
  const segment = data.segments[i];
  select(null);
  section('segment', [
    ['file', segment.file],
    ['offsets', segment.next > segment.base ? range(segment.base, segment.next - segment.base) : 'none'],
    ['size', sizeText(segment.bytes)],
    ['batches', count(segment.batches) + ', ' + count(segment.records) + ' records'],
    ['newest record', timeText(segment.largestTimestamp)],
  ]);
}

function pickMark(px) {
  const near = data.marks.filter(mark => Math.abs(x(mark.at) - px) < 7);
  if (!near.length) return;
  select(null);
  section('checkpoints', near.map(mark => [mark.name, 'offset ' + offset(mark.offset)]));
}

function pickHole(hole) {
  select(null);
  section(hole.damaged ? 'damage' : 'no batches', [
    ['bytes', count(hole.end - hole.begin)],
    ['what', hole.what],
  ]);
}

function pick(px, py) {
  const byte = byteOf(px), lane = Math.floor((py - top.lanes) / laneHeight);
  const hole = data.holes.find(one => byte >= one.begin && byte < one.end);
  if (px < left) return;
  if (hole && py >= top.segments) pickHole(hole);
  else if (lane >= 0 && lane < data.lanes.length) pickInLane(lane, byte);
  else if (py >= top.files && py < top.lanes) pickMark(px);
  else if (py >= top.segments && py < top.files) pickSegment(byte);
  draw();
}

function selectOpen(index) {
  const txn = data.open[index];
  select(txn.begin < 0 ? null : {lane: txn.lane, place: [txn.begin, data.bytes - txn.begin]});
  describeOpen(txn);
  draw();
}

// ---- what people do
function drag(target, begin, move, click) {
  let moved = false;
  target.addEventListener('click', event => moved || click(event));
  target.addEventListener('pointerdown', down => {
    if (down.button) return;
    const start = begin(down);
    moved = false;
    target.setPointerCapture(down.pointerId);
    const onMove = event => {
      moved = moved || Math.abs(event.clientX - down.clientX) > 3;
      if (moved) move(start, event.clientX - down.clientX);
    };
    target.addEventListener('pointermove', onMove);
    target.addEventListener('pointerup', () => target.removeEventListener('pointermove', onMove),
                            {once: true});
  });
}

drag(canvas, () => ({...view}), (start, dx) => {
  const shift = dx / plotWidth() * (start.to - start.from);
  show(start.from - shift, start.to - shift);
}, event => pick(event.offsetX, event.offsetY));
drag(overview, () => ({...view}), (start, dx) => {
  const shift = dx / plotWidth() * whole;
  show(start.from + shift, start.to + shift);
}, event => {
  const byte = (event.offsetX - left) / plotWidth() * whole, half = (view.to - view.from) / 2;
  show(byte - half, byte + half);
});
canvas.addEventListener('wheel', event => {
  const sideways = Math.abs(event.deltaX) > Math.abs(event.deltaY);
  if (!sideways && !event.ctrlKey && !event.metaKey) return;
  event.preventDefault();
  const shift = event.deltaX / plotWidth() * (view.to - view.from);
  if (sideways) show(view.from + shift, view.to + shift);
  else zoom(Math.exp(-event.deltaY / 200), byteOf(event.offsetX));
}, {passive: false});
canvas.addEventListener('dblclick', event => zoom(4, byteOf(event.offsetX)));
canvas.addEventListener('keydown', event => {
  const step = (view.to - view.from) / 5;
  const actions = {ArrowLeft: () => show(view.from - step, view.to - step),
                   ArrowRight: () => show(view.from + step, view.to + step),
                   '+': () => zoom(2), '-': () => zoom(.5), 0: () => show(0, whole)};
  if (!actions[event.key]) return;
  event.preventDefault();
  actions[event.key]();
});
find('in').addEventListener('click', () => zoom(2));
find('out').addEventListener('click', () => zoom(.5));
find('all').addEventListener('click', () => show(0, whole));

data.open.forEach((txn, i) => {
  if (txn.begin < 0 || txn.sharesLane) return;
  const pill = element('button', 'open', canvas.parentNode);
  pill.className = 'pill';
  pill.dataset.txn = i;
  pill.setAttribute('aria-label', 'open transaction of producer ' + txn.producerId);
  pill.addEventListener('click', () => selectOpen(i));
});
for (const button of document.querySelectorAll('[data-open]'))
  button.addEventListener('click', () => selectOpen(Number(button.dataset.open)));
for (const button of document.querySelectorAll('[data-at]')) {
  button.addEventListener('click', () => {
    const half = Math.min(whole / 40, 200000), at = Number(button.dataset.at);
    show(at - half, at + half);
  });
}
new ResizeObserver(() => show(view.from, view.to)).observe(canvas.parentNode);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);
draw();
})();
