// Every form that the README shows, for the type checker. Nobody runs this.

import { batchBolt, bolt, builtin, external, log, reliableSpout, run, shell, spout, submit, topology, writer } from 'gstorm';
import type { BoltContext, SpoutContext, Tuple } from 'gstorm';
import { complete } from 'gstorm/testing';

// Bolts.
const forms = [
  bolt(['m'], (t) => [t.n * 2]),
  bolt(['m'], ({ n }, { log: own }) => (own.info(n), [[n], [n + 1]])),
  bolt(['m'], (t, { emit }) => emit([t.n * 2])),
  bolt(['m'], (t, { emit }) => emit({ m: t.n * 2 })),
  bolt(['m'], async ({ n }, { emit }) => {
    const tasks: number[] = await emit([n], { taskIds: true });
    emit.to('late')([tasks.length]);
    emit.direct(7)([1]);
  }),
  bolt(['m'], function* (t) {
    yield [t.n];
    yield t.n;
    yield { values: [t.n], stream: 'late', anchors: false };
  }),
  bolt(['m'], async function* ({ n }) {
    yield [n];
  }),
  bolt(['word', 'count'], () => {
    const counts = new Map<string, number>();
    return ({ word }, { emit }) => {
      counts.set(word, (counts.get(word) ?? 0) + 1);
      emit([word, counts.get(word)]);
    };
  }),
  bolt(
    ['x'],
    class {
      seen = 0;
      prepare(ctx: BoltContext) {
        this.seen = ctx.conf['my.key'];
      }
      process(t: Tuple, { emit, ack }: BoltContext) {
        emit([t.word, t[0], t.get('word'), ...t]);
        ack();
      }
    },
    { manual: true, concurrency: 16 },
  ),
  bolt({
    outputs: { default: ['a'], late: ['b'], urgent: { fields: ['a'], direct: true } },
    tick: [5, ({ emit }) => emit([1])],
    process(t, { metrics }) {
      metrics.inc('x');
    },
    close() {},
  }),
  bolt(['x'], (t) => t.x, { tick: [1, ({ metrics }) => metrics.gauge('y', 3)], config: { debug: true } }),
  bolt({
    outputs: ['user', 'items'],
    state: { items: () => [], seen: { ttl: 7200, make: () => 0 }, last: { ttl: 1, version: 2, migrate: { 1: (old) => [old] } } },
    process({ item }, { key, state, emit }) {
      state.items.push(item);
      state.last = null;
      emit([key, state.items.length]);
    },
  }),
  bolt({
    outputs: ['user', 'items'],
    state: { items: () => [] },
    process({ item }, { state, timer }) {
      state.items.push(item);
      timer('abandoned', { after: 1800 });
      if (item === 'bye') timer('abandoned', null);
    },
    timer(name, { key, state, emit }) {
      emit([key, state.items, name.length]);
    },
  }),
  bolt(['n'], (t, { state, emit }) => emit([(state.n += 1)]), { state: { n: () => 0 } }),
  batchBolt({ outputs: ['word', 'n'], every: 2, key: 'word' }, (key, tuples, { emit }) => emit([key, tuples.length])),
  batchBolt({ outputs: ['n'], every: 2, key: (t) => t.word }, (key, tuples) => [tuples.length]),
  writer((tuples, commit) => log.info(`${commit}`, commit.number + 1, tuples.length)),
  writer({
    prepare() {
      this.rows = [];
    },
    async write(tuples, { writer: name, number }) {
      this.rows.push([name, number, ...tuples]);
    },
  }),
];

// Spouts.
const lines = reliableSpout({
  outputs: ['line'],
  *stream(ctx) {
    for (const line of ctx.readLines('a.txt')) yield [line];
  },
  eventTime: { field: 'at', lag: 5 },
  maxFails: 3,
  giveUp(values) {
    log.warn(values);
  },
});
const spouts = [
  spout(['n'], function* () {
    for (let i = 0; i < 3; i++) yield i;
  }),
  spout({
    outputs: ['n'],
    async *stream() {
      yield { values: [1], id: { any: 'value' } };
    },
    ack(id) {
      log.info(id);
    },
  }),
  spout({
    outputs: ['n'],
    next(ctx: SpoutContext) {
      ctx.emit([1], { id: 1 });
      ctx.finish();
    },
  }),
  spout({
    outputs: ['n'],
    position: () => 1,
    seek(position) {
      log.info(position);
    },
    next({ emit }) {
      emit([1]);
    },
  }),
  spout(['n'], () => ({ emit }) => emit([1])),
  spout(['n'], () => () => [1], { eventTime: { field: 'n' } }),
];

const T = topology('forms', (t) => {
  t.spout('lines', lines, { parallelism: 2, tasks: 4, config: { maxSpoutPending: 10 } });
  t.spout('file', builtin('lines', { path: 'a.log' }));
  spouts.forEach((one, i) => t.spout(`s${i}`, one));
  forms.forEach((one, i) => t.bolt(`b${i}`, one).shuffle('lines').fields('s0', 'n', 'late').from('s1', { stream: 'late' }));
  t.bolt('report', external('report.py:Report')).partialKey('b0', ['m']);
  t.bolt('split', shell(['python3', 'split.py'], { outputs: ['word'], dir: 'x', env: { A: 'b' } })).global('lines');
  const flow = t.stream('flow', lines, { parallelism: 2 });
  flow
    .flatMap('word', (t) => t.line.split(' '))
    .groupBy('word')
    .slidingWindow(600, 60)
    .count('n')
    .top(10, { by: 'n' })
    .to('top', builtin('log'));
  flow.merge(flow).global().persistentAggregate('n', (n, t) => (n ?? 0) + t.line.length).parallelism(2);
  flow.join(flow, { on: ['line'], within: 60, left: true }).tumblingWindow(60).aggregate({ n: 'count()' });
  t.drpc('lengths', 'line').groupBy('line').stateQuery(flow.groupBy('line').count('n'), 'n').return();
  t.configure({ maxSpoutPending: 1000, 'any.key': 1 });
});
export default T;

await run(T, { seconds: 10 });
await (await submit(T)).kill('forms', 3);
const done = await complete(T, { mock: { lines: [['to be']] } });
done.emitted('b0').length satisfies number;
