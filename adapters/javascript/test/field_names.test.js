'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Host, boltSource, tuples } = require('./support/host');
const { StateHost } = require('./support/state_host');

// No name of a field reaches the library's own logic.

const NAMES = [
  'id', 'method', 'class', 'values', 'fields', 'key', 'type', 'stream', 'task', 'component', 'count', 'index', 'items', 'keys', 'get', 'from',
  'length', 'then', 'next', 'constructor', 'toString', 'toJSON', 'valueOf', 'hasOwnProperty', '__proto__', 'a b', '_a', '0',
];
// The library compares the stream of a tuple with this text.
const ROW = NAMES.map((name) => (name === 'stream' ? '__timer' : `the ${name}`));
const READ = `${JSON.stringify(NAMES)}.map((name) => t[name])`;
const STREAMS = { inputs: { source: NAMES }, outputs: { default: ['x'] } };

for (const [kind, bolt] of Object.entries({
  plain: `bolt(['x'], (t, { emit }) => emit([${READ}]))`,
  concurrent: `bolt(['x'], async (t, { emit }) => emit([${READ}]), { concurrency: 4 })`,
  batching: `batchBolt({ outputs: ['x'], every: 1, maxSize: 1, key: ['get', 'id'] }, (key, [t], { emit }) => emit([${READ}]))`,
})) {
  test(`a ${kind} bolt`, async (t) => {
    const host = await Host.task(t, boltSource(bolt), STREAMS);
    const messages = await host.handle(ROW);
    assert.deepEqual([tuples(messages), messages.at(-1).command], [[[ROW]], 'ack']);
  });
}

for (const concurrency of [1, 4]) {
  test(`a bolt with state and timers: concurrency ${concurrency}`, async (t) => {
    const bolt = `bolt({ outputs: ['x'], concurrency: ${concurrency}, state: {}, timer() {}, process(t, { emit }) { emit([${READ}]); } })`;
    const host = await StateHost.start(t, boltSource(bolt), { ...STREAMS, grouping: ['__proto__'], features: ['batch', 'state', 'order'] });
    assert.deepEqual(await host.handle(ROW), [{ emits: [[1, [ROW]]], acks: [1] }]);
  });
}

test('a result by name', async (t) => {
  const bolt = `bolt(${JSON.stringify(NAMES)}, (t) => Object.fromEntries(${JSON.stringify(NAMES)}.map((name) => [name, t[name]])))`;
  const host = await Host.task(t, boltSource(bolt), { ...STREAMS, outputs: { default: NAMES } });
  assert.deepEqual(tuples(await host.handle(ROW)), [ROW]);
});
