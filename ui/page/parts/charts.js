// How it was: charts of a topology's or a component's history, with one cursor for all.
import { h, keyed, put, set, text } from '../dom.js';
import { get } from '../api.js';
import { bytes, clean, clock, count, moment, ms, name as shown, percent, rate } from '../format.js';
import { topologyPath } from '../links.js';

const ranges = [[600, '10 min', '10m'], [10800, '3 h', '3h'], [86400, '1 d', '1d'], [0, 'all', 'all']];

// The range is part of the address, as #/topology/NAME?range=3h. A view without it shows what was chosen last.
let chosen = ranges[0];
function wanted() {
  const said = new URLSearchParams(location.hash.split('?')[1]).get('range');
  return ranges.find(([, , id]) => id === said) ?? chosen;
}
function choose(range) {
  chosen = range;
  history.replaceState(history.state, '', `${location.hash.split('?')[0]}?range=${range[2]}`);
}
const points = 240;
const per = (n) => n == null ? '–' : `${rate(n)}/s`;
const size = (n) => n === 0 ? '0 B' : bytes(n);
const line = (key, label, colour, write) => ({ key, label, colour, write });

const kinds = {
  spout: [
    { title: 'Throughput', series: [line('emitted', 'emitted', '--c1', per), line('acked', 'acked', '--c2', per)] },
    { title: 'Latency', series: [line('p50', 'p50', '--c1', ms), line('p99', 'p99', '--c3', ms)] },
    { title: 'Pending', series: [line('pending', 'pending', '--c1', count)] },
    { title: 'Failed', series: [line('failed', 'failed', '--bad', per)] },
  ],
  bolt: [
    { title: 'Throughput', series: [line('executed', 'executed', '--c1', per), line('emitted', 'emitted', '--c2', per)] },
    { title: 'Latency', series: [line('p50', 'p50', '--c1', ms), line('p99', 'p99', '--c3', ms)] },
    { title: 'Capacity', most: 1, series: [line('capacity', 'capacity', '--c1', percent)] },
    { title: 'Queue', series: [line('queue', 'queue', '--c1', count)] },
    { title: 'Failed', series: [line('failed', 'failed', '--bad', per)] },
    { title: 'State', optional: true, series: [line('state_bytes', 'state', '--c1', size)] },
  ],
  checkpoints: [
    { title: 'Duration', series: [line('checkpoint_ms', 'duration', '--c1', ms)] },
    { title: 'Pause', series: [line('checkpoint_pause_ms', 'pause', '--c3', ms)] },
    { title: 'Checkpoint size', series: [line('checkpoint_bytes', 'written', '--c1', size)] },
    { title: 'State of all bolts', optional: true, series: [line('state_bytes', 'state', '--c1', size)] },
    { title: 'Unwritten tuples', series: [line('unwritten', 'unwritten', '--c1', count)] },
  ],
};

// plotter is uPlot, a classic script, which is loaded when there is something to be drawn.
let plotter = null;
function loadPlotter() {
  plotter ??= new Promise((resolve, reject) => {
    document.head.append(h('script', { src: 'page/libraries/uplot/uPlot.iife.min.js', onload: () => resolve(window.uPlot), onerror: () => {
      plotter = null; // and again, the next time
      reject(new Error('the chart library can’t be loaded'));
    } }));
  });
  return plotter;
}

// charts makes them; kind is "spout" (what a topology has, too), "bolt" or "checkpoints". uptime() is for the range of all. close() ends it.
export function charts(topology, component, kind, uptime) {
  let [since] = chosen = wanted();
  if (chosen !== ranges[0]) choose(chosen); // the address may not have it yet
  let ended = false;
  let timer;
  let abort = new AbortController();
  const all = kinds[kind].map(chart);
  const problem = h('p', { class: 'soft', role: 'status' });
  const marks = h('ol', { class: 'marks', 'aria-label': 'What has happened' });
  const buttons = ranges.map(([seconds, label]) => h('button', { type: 'button', 'aria-pressed': String(seconds === since), onclick: () => {
    since = seconds;
    choose(ranges.find(([n]) => n === seconds));
    buttons.forEach((b, i) => set(b, 'aria-pressed', String(ranges[i][0] === since)));
    load();
  } }, label));

  async function load() {
    clearTimeout(timer);
    abort.abort();
    abort = new AbortController();
    const signal = abort.signal;
    let wait = 5000;
    try {
      const query = new URLSearchParams({ since: Math.max(1, Math.ceil(since || uptime() || 600)), points });
      if (component !== undefined) query.set('component', component);
      if (!document.hidden) {
        const [past] = await Promise.all([get(`${topologyPath(topology, 'history')}?${query}`, signal), loadPlotter()]);
        if (signal.aborted) return;
        const happened = (past.marks ?? []).slice(-9).map((m, i) => ({ ...m, at: moment(m.at) / 1000, sign: String(i + 1) }));
        for (const c of all) c.update(past, since || uptime() || 600, happened);
        keyed(marks, happened, (m) => `${m.sign} ${m.at} ${m.message}`, mark);
        wait = Math.max(2000, (past.step || 1) * 1000);
      }
      text(problem, '');
    } catch (error) {
      if (signal.aborted) return;
      text(problem, `The history can’t be loaded: ${error.message}`);
    }
    if (!ended && !signal.aborted) timer = setTimeout(load, Math.min(wait, 60000));
  }

  const repaint = () => { for (const c of all) c.repaint(); };
  window.addEventListener('theme', repaint);
  load();
  return {
    element: h('div', null, h('div', { class: 'tools' }, h('div', { class: 'choice', role: 'group', 'aria-label': 'Time shown' }, buttons), problem),
      h('div', { class: 'charts' }, all.map((c) => c.element)), marks),
    close() {
      ended = true;
      clearTimeout(timer);
      abort.abort();
      window.removeEventListener('theme', repaint);
      for (const c of all) c.close();
    },
  };
}

// mark is a line about one: its number is on the charts.
const mark = (m) => ({ element: h('li', null, h('b', null, m.sign), ' ', h('time', null, clock(m.at * 1000).slice(0, 8)), ` ${shown(m.kind, 40).replace('-', ' ')} `, h('bdi', null, clean(m.message, 300))) });

// colour resolves one of the style sheet's for a canvas.
function colour(name) {
  const probe = document.getElementById('theme');
  const before = probe.style.color;
  probe.style.color = `var(${name})`;
  const value = getComputedStyle(probe).color;
  probe.style.color = before;
  return value;
}

// chart makes one; an optional one is hidden while it has no values.
function chart({ title, series, most, optional }) {
  const values = series.map(() => h('span', { class: 'value' }));
  const legend = h('figcaption', null, h('strong', null, title), series.map((one, i) => {
    const swatch = h('i', { 'aria-hidden': 'true' });
    swatch.style.background = `var(${one.colour})`;
    return h('span', { class: 'key' }, swatch, series.length > 1 && h('span', { class: 'soft' }, one.label), ' ', values[i]);
  }), h('time', { class: 'soft' }));
  const space = h('div', { class: 'plot', role: 'img' });
  const empty = h('p', { class: 'empty' }, 'Nothing yet. Numbers come a few seconds after the start.');
  const element = h('figure', { hidden: optional }, legend, space, empty);
  let plot = null;
  let data = null;
  let range = 600;
  let happened = [];

  // span is what is shown: the range, or what is known of it, if that is much less.
  const span = () => {
    const to = data[0].at(-1) ?? 0;
    const first = data[0].find((_, i) => data.some((list, n) => n > 0 && list[i] != null)) ?? to;
    return [Math.max(to - range, Math.min(first, to - 60)), to];
  };

  // sign draws the marks: a line and a number for each.
  const sign = (u) => {
    const { ctx: pen } = u;
    const { left, top, width, height } = u.bbox;
    const scale = devicePixelRatio;
    pen.save();
    pen.fillStyle = pen.strokeStyle = colour('--soft');
    pen.font = `600 ${11 * scale}px system-ui, sans-serif`;
    pen.lineWidth = scale;
    pen.setLineDash([2 * scale, 3 * scale]);
    let free = 0; // where the last number ends
    for (const m of happened) {
      const x = Math.round(u.valToPos(m.at, 'x', true));
      if (x < left || x > left + width) continue;
      pen.beginPath();
      pen.moveTo(x, top);
      pen.lineTo(x, top + height);
      pen.stroke();
      free = Math.max(x + 3 * scale, free);
      pen.fillText(m.sign, free, top + 9 * scale);
      free += pen.measureText(m.sign).width + 3 * scale;
    }
    pen.restore();
  };

  const build = () => {
    plot?.destroy();
    put(space);
    plot = new window.uPlot(options(), data, space);
  };
  const options = () => {
    const [soft, hair] = [colour('--soft'), colour('--hair')];
    const axis = { stroke: soft, grid: { stroke: hair, width: 1 }, ticks: { show: false }, font: '11px system-ui, sans-serif' };
    return {
      width: Math.max(120, space.clientWidth), height: 132, padding: [8, 26, 0, 0],
      legend: { show: false }, cursor: { sync: { key: 'gstorm' }, y: false, points: { size: 6 }, drag: { x: false, y: false } },
      scales: { x: { time: true, range: span }, y: { range: (_, __, max) => [0, most ?? max > 0 ? max * 1.1 : 1] } },
      axes: [
        { ...axis, size: 24, space: 70, values: (_, ticks) => ticks.map((t) => clock(t * 1000).slice(0, range <= 600 ? 8 : 5)) },
        { ...axis, size: 52, space: 30, values: (_, ticks) => ticks.map((t) => t === 0 ? '0' : series[0].write(t).replace('/s', '').replace(/\.0+(?=\D|$)/, '')) },
      ],
      series: [{}, ...series.map((one, i) => ({
        stroke: colour(one.colour), width: 1.5, points: { show: false }, fill: i === 0 ? colour(one.colour).replace(/^rgb\((.*)\)$/, 'rgba($1, 0.10)') : undefined,
      }))],
      hooks: { setCursor: [(u) => write(u.cursor.idx)], draw: [sign] },
    };
  };

  function write(at) {
    const i = at ?? data[0].length - 1;
    series.forEach((one, n) => text(values[n], data[n + 1][i] == null ? '–' : one.write(data[n + 1][i])));
    text(legend.lastChild, at == null ? '' : clock(data[0][i] * 1000).slice(0, 8));
  }

  const sizes = new ResizeObserver(() => plot?.setSize({ width: Math.max(120, space.clientWidth), height: 132 }));
  sizes.observe(space);
  return {
    element,
    update(past, seconds, marks) {
      range = seconds;
      happened = marks;
      const lists = series.map((one) => past.series?.[`spout_${one.key}`] ?? past.series?.[one.key] ?? []); // a topology's figure is what its spouts emit
      const from = new Date(past.from).getTime() / 1000;
      const length = Math.max(0, ...lists.map((l) => l.length));
      data = [Array.from({ length }, (_, i) => from + i * (past.step || 1)), ...lists.map((l) => Array.from({ length }, (_, i) => l[i] ?? null))];
      const some = lists.some((l) => l.some((n) => n != null));
      element.hidden = Boolean(optional) && !some;
      empty.hidden = some;
      space.hidden = !some;
      if (!some) return;
      if (plot) plot.setData(data); else build();
      write(plot.cursor.idx);
      set(space, 'aria-label', `${title}, last value: ${series.map((one, n) => `${one.label} ${values[n].textContent}`).join(', ')}`);
    },
    repaint() { if (plot) build(); },
    close() {
      sizes.disconnect();
      plot?.destroy();
      plot = null;
    },
  };
}
