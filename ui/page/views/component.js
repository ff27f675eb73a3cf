// One component: its tasks, what it gets and gives, its errors, its log.
import { h, put, section, text } from '../dom.js';
import { bytes, count, name as shown, percent, plural, quantile, rate, span } from '../format.js';
import { componentLink, topologyPath } from '../links.js';
import { level, spell } from '../dialogs/level.js';
import { restart } from '../dialogs/restart.js';
import { charts } from '../parts/charts.js';
import { errors } from '../parts/errors.js';
import { eventTime } from '../parts/event-time.js';
import { figures } from '../parts/figures.js';
import { flame } from '../parts/flame.js';
import { health } from '../parts/health.js';
import { latency } from '../parts/latency.js';
import { log } from '../parts/logs.js';
import { poll } from '../parts/poll.js';
import { load, table } from '../parts/table.js';
import { tap } from '../parts/tap.js';
import { taskWindows } from '../parts/task-windows.js';
import * as column from './columns.js';
import { instead } from './frame.js';
import { operators } from './operators.js';
import { windowColumns } from './topology.js';

const stateLevel = (t) => t.state === 'running' ? 'good' : t.state === 'failed' ? 'bad' : 'warn';

const taskColumns = (topology, component, restartable) => [
  { title: 'Task', value: (t) => t.id }, { title: 'State', level: stateLevel, value: (t) => shown(t.state, 40) },
  restartable && { title: 'Restart', value: (t) => t.may ? 'Restart…' : '', act: (t) => restart(topology, component, 1, t.id) },
  column.flow, column.emitted, column.failed, column.capacity, column.held, column.p50, column.p99, column.queue, column.inFlight, column.cpu, column.memory, column.restarts, column.errors,
  { title: 'Process', number: true, value: (t) => t.pid || '–' },
  { title: 'Where', name: true, value: (t) => t.node ? `${shown(t.node, 60)}, worker ${t.worker}` : 'here' }, column.since,
].filter(Boolean);

const inputColumns = (topology) => [
  { title: 'From', name: true, link: (i) => componentLink(topology, i.source), value: (i) => shown(i.source) }, { title: 'Stream', name: true, value: (i) => shown(i.stream) },
  { title: 'Grouping', name: true, value: (i) => shown(i.grouping) }, { title: 'Tuples/s', number: true, value: (i) => rate(i.rate) },
  { title: 'Executed', number: true, value: (i) => count(i.executed) }, { title: 'Acked', number: true, value: (i) => count(i.acked) },
  { title: 'Failed', number: true, value: (i) => count(i.failed), level: (i) => i.failed > 0 ? 'bad' : null },
];

const typedFields = ({ fields, types }) => (fields ?? []).map((name) => (Object.hasOwn(types ?? {}, name) ? `${name} ${types[name]}` : name));

const tableKind = ({ key }) => (key ? `table by ${key.join(', ')}` : 'table');

const outputColumns = [
  { title: 'Stream', name: true, value: (o) => shown(o.stream) }, { title: 'Fields', name: true, wide: true, value: (o) => shown(typedFields(o).join(', ') || '–', 300) },
  { title: 'Kind', name: true, value: (o) => (o.table ? shown(tableKind(o), 300) : 'events') },
  { title: 'To', name: true, wide: true, value: (o) => shown((o.to ?? []).join(', ') || 'nobody', 300) }, { title: 'Emits/s', number: true, value: (o) => rate(o.rate) },
  { title: 'Emitted', number: true, value: (o) => count(o.emitted) }, { title: 'Transferred', number: true, value: (o) => count(o.transferred) },
];

// before says what tasks had counted that are no more, as it is in the component's totals.
function before(c) {
  const { emitted = 0, executed = 0, acked = 0, failed = 0 } = c.earlier ?? {};
  if (!emitted && !executed && !acked && !failed) return '';
  const what = [c.kind !== 'spout' && `${count(executed)} executed`, `${count(emitted)} emitted`, `${count(acked)} acked`, `${count(failed)} failed`].filter(Boolean);
  return `The totals include tasks that no longer exist: ${what.join(', ')}.`;
}

export function component({ topo, id }, frame) {
  const element = h('div', { class: 'view' });
  const facts = h('p', { class: 'facts' });
  const set = h('p', { class: 'soft', role: 'status' }); // the log levels that are set
  const buttons = h('div', { class: 'actions', role: 'group', 'aria-label': 'Actions', hidden: true },
    h('button', { type: 'button', 'data-action': 'log_level', onclick: async () => { if (await level(topo, id)) levels.again(); } }, 'Log level…'),
    h('button', { type: 'button', class: 'danger', 'data-action': 'restart', onclick: () => restart(topo, id, tasks) }, 'Restart…'));
  let tasks = 1;
  let uptime = 0;
  let levels = null; // what follows them, where there are any
  const showLevels = (found) => text(set, spell(found.levels, id).join('; ').replace(/^(?=.)/, 'Log level: '));
  const verdict = health(topo);
  const inside = operators();
  const problems = errors(null, 'It has reported no error.');
  const lines = log(topo, id);
  const tuples = tap(topo, id);
  const samples = flame(topo, id);
  const time = section('Where its time goes', samples.element);
  let parts = null; // what depends on the kind of the component

  function make(kind, restartable) {
    const spout = kind === 'spout';
    const numbers = figures([
      { key: 'flow', label: spout ? 'Emitted' : 'Executed' }, { key: 'failed', label: 'Failed' }, { key: 'capacity', label: 'Busy', hint: 'of its busiest task, in the last 10 s' },
      { key: 'queue', label: spout ? 'Pending' : 'Queue' }, { key: 'p50', label: 'Latency p50' }, { key: 'p99', label: 'Latency p99' }, { key: 'memory', label: 'Memory' },
    ]);
    const list = table({ label: 'Tasks', columns: taskColumns(topo, id, restartable), key: (t) => t.id, level: stateLevel, empty: 'None of its tasks runs yet.' });
    const earlier = h('p', { class: 'soft' });
    const inputs = table({ label: 'Inputs', columns: inputColumns(topo), key: (i) => `${i.source}\u0000${i.stream}` });
    const outputs = table({ label: 'Outputs', columns: outputColumns, key: (o) => o.stream, empty: 'It emits nothing.' });
    const windows = table({ label: 'Statistics by period', columns: windowColumns(spout ? 'transferred' : 'executed', 'latency_ms'), key: (w) => w.window });
    const times = eventTime(topo);
    const apart = latency();
    const byTask = taskWindows();
    const history = charts(topo, id, kind, () => uptime);
    const live = [ // what a topology has only while it runs
      section('Tasks', list.element, earlier), !spout && section('Latency apart', apart.element), time, section('Tap', tuples.element), section('History', history.element),
      h('div', { class: 'two' }, section('Statistics by period', windows.element), section('Periods by task', byTask.element)),
    ];
    put(element, h('div', { class: 'title' }, h('div', null, h('h1', null, h('bdi', null, shown(id))), facts, set), buttons), verdict.element, numbers.element,
      inside.element, live[0], times.element, live[1], section('Errors', problems.element), time, section('Log', lines.element), live[3], live[4],
      h('div', { class: 'two' }, !spout && section('Inputs', inputs.element), section('Outputs', outputs.element)), live[5]);
    return { live: live.filter(Boolean), numbers, list, earlier, times, apart, inputs, outputs, windows, byTask, history };
  }

  // over shows what is known of the component of a topology that has ended.
  function over(c) {
    const { emitted, executed, failed } = c.totals;
    const sum = (n) => ({ value: count(n), unit: 'in all' });
    parts.numbers.update({ flow: sum(c.kind === 'spout' ? emitted : executed), failed: { ...sum(failed), level: failed > 0 ? 'bad' : null } });
    for (const part of parts.live) part.hidden = true;
  }

  return {
    element,
    update(c) {
      frame.title(`${id} – ${topo}`);
      uptime = c.uptime_seconds;
      const may = (action) => c.actions?.includes(action) ?? false;
      parts ??= make(c.kind === 'spout' ? 'spout' : 'bolt', may('restart'));
      tasks = c.tasks?.length ?? 1;
      if (may('log_level')) levels ??= poll(() => topologyPath(topo, 'log-levels'), 10000, showLevels, h('span'));
      for (const button of buttons.children) button.hidden = !may(button.dataset.action);
      buttons.hidden = !may('log_level') && !may('restart');
      const where = c.file ? `${c.file}${c.line ? `:${c.line}` : ''}` : '';
      text(facts, [c.kind, plural(c.end ? c.task_count : c.tasks?.length ?? 0, 'task'), Array.isArray(c.command) ? c.command.join(' ') : c.command, where].filter(Boolean).map((part) => shown(part, 300)).join(' · '));
      if (c.end) verdict.update(c.advice ?? [], 'Its topology has ended.', undefined, true);
      else verdict.update(c.advice ?? [], (c.tasks ?? []).every((t) => t.state === 'running') ? `It keeps up: ${rate(c.kind === 'spout' ? c.rates?.emitted : c.rates?.executed)} tuples per second.` : 'Not all of its tasks run.');
      const time = (n) => ({ value: span(n)[0], unit: span(n)[1], number: n });
      const [size, unit] = bytes(c.memory_bytes).split(' ');
      parts.numbers.update({
        flow: { value: rate(c.kind === 'spout' ? c.rates?.emitted : c.rates?.executed), unit: '/s', number: c.kind === 'spout' ? c.rates?.emitted : c.rates?.executed },
        failed: { value: rate(c.rates?.failed), unit: '/s', number: c.rates?.failed, level: c.rates?.failed > 0 ? 'bad' : null },
        capacity: { value: percent(c.capacity), number: c.capacity, level: load(c) === 'good' ? null : load(c) },
        queue: { value: count(c.kind === 'spout' ? c.in_flight : c.queue), number: c.kind === 'spout' ? c.in_flight : c.queue },
        p50: time(quantile(c.latency_ms, 'p50')), p99: time(quantile(c.latency_ms, 'p99')), memory: { value: size, unit, number: c.memory_bytes },
      });
      parts.list.update((c.tasks ?? []).map((t) => ({ ...t, kind: c.kind, may: may('restart') })));
      text(parts.earlier, before(c));
      inside.update(c);
      parts.times.update([c]);
      parts.inputs.update(c.inputs ?? []);
      parts.outputs.update(c.outputs ?? []);
      time.hidden = c.role === 'read';
      if (c.end) over(c);
      tuples.update((c.outputs ?? []).map((o) => o.stream), c.role);
      parts.windows.update(c.windows ?? []);
      parts.byTask.update(c);
      parts.apart.update(c);
      problems.update(c.errors);
    },
    refused: (why) => instead(element, `${shown(id, 60)} can’t be shown`, why.message),
    gone() {
      buttons.hidden = true;
      verdict.update([], 'Its topology no longer exists. This is its last known status.', 'warn');
    },
    close() {
      parts?.history.close();
      levels?.close();
      lines.close();
      tuples.close();
      samples.close();
    },
  };
}
