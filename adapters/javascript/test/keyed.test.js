'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { boltSource } = require('./support/host');
const { StateHost } = require('./support/state_host');

// Concurrent and batching bolts with state.

// A tuple whose n is 'wait' or 'bad' waits for one whose n is its word.
const CART = `bolt({ outputs: ['x'], concurrency: 8, state: { items: () => [] }, gates: {},
  gate(name) { if (!this.gates[name]) { let open; this.gates[name] = Object.assign(new Promise((r) => (open = r)), { open }); } return this.gates[name]; },
  async process({ n }, { key, state, emit }) {
    this.gate(n).open();
    state.items.push(n);
    emit([[key, ...state.items]]);
    if (n === 'wait' || n === 'bad') await this.gate(key);
    if (n === 'bad') throw new Error('no');
  } })`;
const TICK = { id: 'tick', comp: '__system', stream: '__tick', task: -1, tuple: [1] };

const start = (t, source, options) => StateHost.start(t, boltSource(source), { features: ['batch', 'state', 'order'], ...options });
const send = (host, first, ...batch) => host.write({ first, comp: 'source', stream: 'default', task: 1, batch });

/** Reads until these tuples are answered. Checks that each emit is in the frame with the acks of its anchors. */
async function answers(host, ...ids) {
  const open = new Set(ids);
  const frames = await host.until(({ acks = [], fails = [] }) => {
    for (const id of [...acks, ...fails]) open.delete(id);
    return open.size === 0;
  });
  for (const { emits = [], acks } of frames) for (const [anchors] of emits) assert.ok([anchors].flat().every((id) => acks.includes(id)));
  return { emitted: frames.flatMap(({ emits = [] }) => emits.map(([, [x]]) => x)), failed: frames.flatMap(({ fails = [] }) => fails) };
}

test('a waiting call holds back its own key and its own effects', async (t) => {
  const host = await start(t, CART, { conf: { 'gstorm.state.cache': 1 } });
  send(host, 1, ['ann', 'wait'], ['ann', 'tea'], ['bob', 'rum'], ['cy', 'jam']);
  assert.deepEqual((await answers(host, 3, 4)).emitted, [['bob', 'rum'], ['cy', 'jam']]);
  assert.equal(host.values['["ann"]'], undefined);
  send(host, 5, ['ann', 'egg'], ['bob', 'ann']);
  await answers(host, 1, 2, 5, 6);
  assert.deepEqual(host.values['["ann"]'].items, ['wait', 'tea', 'egg']);
  assert.equal(host.asked.flat(2).filter((key) => key === 'ann').length, 1); // although the cache had no room for it
});

test('a failure returns the later tuples of its key until its own resume', async (t) => {
  const host = await start(t, CART);
  send(host, 1, ['ann', 'bad'], ['ann', 'tea'], ['bob', 'bad'], ['cy', 'bob']);
  assert.deepEqual((await answers(host, 3, 4)).failed, [3]);
  send(host, 5, ['cy', 'ann']);
  assert.deepEqual((await answers(host, 1, 2, 5)).failed, [1, 2]);
  host.write({ command: 'resume', id: 3 });
  send(host, 6, ['ann', 'jam'], ['bob', 'rum']);
  const { failed, emitted } = await answers(host, 6, 7);
  assert.deepEqual([failed, emitted], [[6], [['bob', 'rum']]]);
  host.write({ command: 'resume', id: 1 });
  send(host, 8, ['ann', 'tea']);
  assert.deepEqual((await answers(host, 8)).emitted, [['ann', 'tea']]);
  assert.equal(host.errors.length, 2);
});

test('no more calls run than concurrency says', async (t) => {
  const host = await start(t, `bolt({ outputs: ['x'], concurrency: 3, state: { n: () => 0 }, running: 0,
    async process(t, { emit }) { emit([++this.running]); await new Promise(setImmediate); this.running -= 1; } })`);
  const words = Array.from({ length: 10 }, (_, at) => at + 1);
  send(host, 1, ...words.map((word) => [word, 0]));
  assert.equal(Math.max(...(await answers(host, ...words)).emitted), 3);
});

test('a task with too many waiting tuples takes no more and stays alive', async (t) => {
  const host = await start(t, CART);
  send(host, 1, ['ann', 'wait'], ...Array(10_000).fill(['ann', '']));
  await host.until(({ command }) => command === 'get');
  send(host, 10_002, ['bob', 'ann']);
  assert.equal((await host.read()).command, 'sync');
});

for (const [statement, errors] of Object.entries({ 'fail()': 0, 'state.n = new Set()': 1 }))
  test(`${statement} leaves nothing`, async (t) => {
    const host = await start(t, `bolt(['x'], async (t, { state, emit, fail }) => { state.n += 1; emit([1]); ${statement}; },
      { concurrency: 2, state: { n: () => 0 } })`);
    send(host, 1, ['ann', 0], ['ann', 0]);
    const { failed, emitted } = await answers(host, 1, 2);
    assert.deepEqual([failed, emitted, host.values, host.errors.length], [[1, 2], [], {}, errors]);
  });

test('timers belong to the key of their call', async (t) => {
  const host = await start(t, `bolt({ outputs: ['x'], concurrency: 2, state: {},
    async process(t, { timer }) { await new Promise(setImmediate); timer('x', { after: 1 }); },
    async timer(name, { key, emit }) { emit([[name, key]]); } })`);
  const frames = await host.handle(['ann', 0], ['bob', 0]);
  assert.deepEqual(frames.flatMap(({ timers }) => timers), [['x', ['ann'], 1, 1000], ['x', ['bob'], 2, 1000]]);
  assert.deepEqual((await host.call(['x', ['bob']]))[0].emits, [[3, [['x', 'bob']]]]);
});

test('a batch has the state of its key and fails as a whole', async (t) => {
  const host = await start(t, `batchBolt({ outputs: ['x'], every: 1, state: { total: () => 0 } }, (key, tuples, { state, emit }) => {
    for (const { n } of tuples) state.total += n.valueOf();
    emit([[key, state.total]]);
  })`, { values: { '["ann"]': { total: 10 } } });
  send(host, 1, ['ann', 1], ['bob', 1], ['ann', 2], ['bob', null]);
  host.write(TICK);
  const { failed, emitted } = await answers(host, 1, 2, 3, 4);
  assert.deepEqual([failed, emitted, host.values], [[2, 4], [['ann', 13]], { '["ann"]': { total: 13 } }]);
  send(host, 5, ['ann', 4]);
  assert.equal(await host.finish(), 0);
  assert.deepEqual(host.messages.at(-1).puts, [['total', ['ann'], 17]]);
});

test('a full batch of a key does not wait for a tick', async (t) => {
  const host = await start(t, `batchBolt({ outputs: ['x'], every: 1, maxSize: 2, state: { total: () => 0 } }, (key, tuples, { state, emit }) => {
    emit([[key, (state.total += tuples.length)]]);
  })`);
  send(host, 1, ['ann', 1], ['bob', 1], ['ann', 1], ['ann', 1], ['ann', 1], ['ann', 1]);
  assert.deepEqual((await answers(host, 1, 3, 4, 5)).emitted, [['ann', 2], ['ann', 4]]);
  host.write(TICK);
  assert.deepEqual((await answers(host, 2, 6)).emitted.slice(-2).sort(), [['ann', 5], ['bob', 1]]);
});
