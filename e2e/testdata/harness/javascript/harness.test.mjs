// The topologies are in the file of their tests.
import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { batchBolt, bolt, builtin, topology } from 'gstorm';
import { ComponentFailed, Failed, harness } from 'gstorm/testing';

const events = builtin('kafka', { brokers: ['broker.invalid:9092'], topics: ['events'], format: 'json', fields: ['user', 'n'] });
const around = (name, subject) =>
  topology(name, (t) => {
    t.spout('events', events);
    t.bolt('subject', subject).fields('events', 'user');
    t.bolt('out', builtin('file', { path: '-' })).shuffle('subject');
  });

let calls = 0;
export const tallies = around('tallies', bolt({
  outputs: ['user', 'total', 'calls'],
  state: { total: { ttl: 100, make: () => 0 } },
  process({ n }, { key, state, emit, timer }) {
    state.total += n.valueOf();
    timer('quiet', { after: 60 });
    emit([key, state.total, ++calls]);
  },
  timer(name, { key, state, emit }) {
    emit([key, state.total, name]);
  },
}));
export const batches = around('batches', batchBolt({ outputs: ['size'], every: 10 }, (key, tuples, { emit }) => emit([tuples.length])));
export const ratios = around('ratios', bolt(['ratio'], async ({ n }, { emit }) => {
  await setTimeout(10); // the work that the harness has to wait for
  emit([n / n]);
}));

test('timers and TTLs follow the clock in order', async (t) => {
  const h = await harness(tallies, { test: t, start: new Date(1e12) });
  await h.send('events', ['a', 1], { user: 'a', n: 2 });
  await h.clear();
  await h.advanceClock(59.999);
  assert.deepEqual([await h.emitted('subject'), await h.timers('subject', 'a')], [[], { quiet: new Date(1e12 + 60_000) }]);
  await h.advanceClock(1000);
  await h.send('events', ['a', 5]);
  assert.deepEqual(await h.received('out'), [['a', 3, 'quiet'], ['a', 5, 3]]);
  assert.deepEqual(await h.now(), new Date(1e12 + 1_059_999));
});

test('a restart keeps state and loses memory', async (t) => {
  const h = await harness(tallies, { test: t });
  await h.send('events', ['a', 1]);
  await h.restart();
  await h.send('events', ['a', 2]);
  assert.deepEqual((await h.emitted('subject', { named: true }))[1], { user: 'a', total: 3, calls: 1 });
  assert.equal(await h.state('subject', 'total', 'a'), 3);
});

test('tuples that keep failing become dead letters', async (t) => {
  const h = await harness(tallies, { test: t, allowErrors: true, config: { 'gstorm.retry.max': 2 } });
  await h.failNext('subject', 2);
  await h.send('events', ['a', 1], ['a', null], ['a', 7]);
  await h.advanceClock(1);
  assert.deepEqual((await h.deadLetters()).map(({ values }) => values), [['a', 1], ['a', null]]);
  assert.deepEqual((await h.errors()).map(({ line }) => line), [21, 21]);
  assert.deepEqual(await h.received('out'), [['a', 7, 1]]);
});

test('batches wait for their tick', async (t) => {
  const h = await harness(batches, { test: t });
  await h.send('events', ['a', 1], ['b', 1]);
  await h.advanceClock(9);
  assert.deepEqual(await h.received('out'), []);
  await h.advanceClock(1);
  await h.send('events', ['a', 1]);
  await h.finish();
  assert.deepEqual(await h.received('out'), [[2], [1]]);
});

test('a step waits for promises, and mistakes are errors', async (t) => {
  const h = await harness(ratios, { test: t });
  await h.send('events', ['a', 2], ['b', 2]);
  assert.deepEqual(await h.received('out'), [[1], [1]]);
  await assert.rejects(h.send('events', ['a', 0]), (e) => e instanceof ComponentFailed && /test\.mjs:32: .*NaN/.test(e.message));
  await assert.rejects(h.emitted('subject', 'defualt'), { name: 'RangeError', message: /did you mean "default"/ });
  await assert.rejects(h.advanceWatermark(5), { name: 'TypeError', message: /no spout has an event time/ });
  await assert.rejects(harness(ratios, { allow_errors: true }), /no option allow_errors/);
  await h.close();
  await assert.rejects(h.now(), Failed);
});
