'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { batchBolt, bolt, writer } = require('..');
const { Session } = require('../lib/protocol/session');
const { Host, boltSource, tuples } = require('./support/host');
const { StateHost } = require('./support/state_host');

// When the groups of a batchBolt get their turn, and how long they may take.

// Each call of slow takes a second by the clock of the task. It returns whether the event loop has run since the call before.
const SLOW = `let now = 0; let hasRun = true; Object.defineProperty(performance, "now", { value: () => now });
  function slow() { const result = hasRun; hasRun = false; setImmediate(() => (hasRun = true)); now += 1000; return result; }`;

/** Starts a bolt, sends it three groups and a tick, and resolves to what it emits. */
async function emitted(t, source, conf) {
  const host = await Host.task(t, source, { conf });
  for (const word of 'abc') host.tuple([word]);
  host.tick();
  await host.finish();
  return tuples(host.messages).flat();
}

test('the event loop runs between synchronous groups', async (t) => {
  const source = boltSource("batchBolt({ outputs: ['x'], every: 1, key: 'word' }, (key) => slow())", SLOW);
  assert.deepEqual(await emitted(t, source), [true, true, true]);
});

test('a heartbeat between groups does not add up their times', async (t) => {
  const source = boltSource("batchBolt({ outputs: ['x'], every: 1, key: 'word' }, (key) => slow())", SLOW);
  const host = await Host.task(t, source);
  const words = Array.from({ length: 500 }, (_, i) => i);
  for (const word of words) host.tuple([word]);
  host.tick();
  await host.takeUntil('emit');
  await host.takeUntil('emit');
  host.heartbeat();
  assert.ok(!((await host.takeUntil('sync')).at(-1).busy > 0));
});

test('the event loop runs between synchronous groups with state', async (t) => {
  const source = boltSource("batchBolt({ outputs: ['x'], every: 1, maxSize: 1, state: { n: () => 0 } }, (key) => slow())", SLOW);
  const host = await StateHost.start(t, source, { features: ['batch', 'state', 'order'] });
  const frames = await host.handle(['a', 1], ['b', 1], ['c', 1]);
  assert.deepEqual(frames.flatMap(({ emits }) => emits.map(([, [value]]) => value)), [true, true, true]);
});

for (const [concurrency, most] of [[1, 1], [2, 2], [undefined, 3]]) {
  test(`concurrency ${concurrency} has ${most} batches in flight`, async (t) => {
    const source = boltSource(`batchBolt({ outputs: ['x'], every: 1, key: 'word', concurrency: ${concurrency} }, async (key) => {
      const seen = ++running;
      await new Promise(setImmediate);
      running -= 1;
      return seen;
    })`, 'let running = 0; Object.defineProperty(performance, "now", { value: () => 1 });');
    assert.equal(Math.max(...(await emitted(t, source))), most);
  });
}

test('a batch that waits behind a slow one does not time out', async (t) => {
  const source = "batchBolt({ outputs: ['x'], every: 1, key: 'word', concurrency: 1 }, async (key) => (key === 'a' ? new Promise(() => {}) : key))";
  const host = await Host.task(t, boltSource(source), { conf: { 'topology.subprocess.timeout.secs': 0.1 } });
  host.tuple(['a']);
  host.tuple(['b']);
  host.tick();
  const messages = await host.takeUntil('emit');
  assert.match(messages.at(-3).msg, /longer than 0.1s.*maxSize/);
  assert.deepEqual(tuples(messages), [['b']]);
});

test('a call that gets a batch has a longer default limit', () => {
  const components = [bolt([], (t) => t), batchBolt({ every: 1 }, (key) => key), writer((rows) => rows)];
  for (const [config, limits] of [
    [{}, [30, 300, 300]],
    [{ 'supervisor.worker.timeout.secs': 30 }, [30, 300, 300]],
    [{ 'supervisor.worker.timeout.secs': 40 }, [40, 40, 40]],
    [{ 'topology.subprocess.timeout.secs': 30 }, [30, 30, 30]],
  ]) {
    const sessions = components.map((component) => {
      const session = Object.defineProperties(new Session(-1, -1), { config: { value: config }, isClassic: { value: false } });
      return component.newRunner(session).session;
    });
    assert.deepEqual(sessions.map(({ callLimit }) => callLimit), limits);
  }
});
