'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Describing } = require('./support/describing');
const { Host, boltSource, commands, tuples } = require('./support/host');
const { StateHost } = require('./support/state_host');

// Calls of asynchronous handlers that exceed topology.subprocess.timeout.secs.

const LIMIT = { 'topology.subprocess.timeout.secs': 0.1 };
const MESSAGE = /the call took longer than 0.1s: if it needs more time, raise topology.subprocess.timeout.secs/;
// A call that awaits gate continues when another one calls open.
const GATE = 'let open; const gate = new Promise((resolve) => (open = resolve));';

for (const conf of [LIMIT, { 'supervisor.worker.timeout.secs': 0.1 }]) {
  test(`a slow call fails alone, and its later emits are ignored: ${Object.keys(conf)}`, async (t) => {
    const bolt = `bolt(['x'], async ({ word }, { emit }) => {
      if (word === 'open') open();
      await gate;
      emit([word]);
    }, { concurrency: 4 })`;
    const host = await Host.task(t, boltSource(bolt, GATE), { conf });
    const [error, failure] = await host.handle(['slow']);
    assert.match(error.msg, MESSAGE);
    assert.deepEqual([error.class, error.line, failure.command], ['CallTimeoutError', 3, 'fail']);
    assert.deepEqual(tuples(await host.handle(['open'])), [['open']]);
    assert.equal(await host.finish(), 0);
  });
}

test('the end does not wait for the timer of an abandoned call', async (t) => {
  const host = await Host.task(t, boltSource("bolt(['x'], (t) => new Promise((resolve) => setTimeout(resolve, 1e6)))"), { conf: LIMIT });
  await host.handle(['slow']);
  assert.equal(await host.finish(), 0);
  assert.match(host.messages.at(-1).msg, /timer of calls that took too long/);
});

test('a slow batch fails alone', async (t) => {
  const bolt = "batchBolt({ outputs: ['x'], every: 1, key: 'word' }, async (key) => (key === 'slow' ? gate : key))";
  const host = await Host.task(t, boltSource(bolt, GATE), { conf: LIMIT });
  host.tuple(['slow']);
  host.tuple(['quick']);
  host.tick();
  const messages = await host.takeUntil('fail');
  assert.match(messages.at(-2).msg, MESSAGE);
  assert.deepEqual(tuples(messages), [['quick']]);
});

for (const concurrency of [1, 8]) {
  test(`an abandoned call changes no state, also through a reference that it has kept: concurrency ${concurrency}`, async (t) => {
    const bolt = `bolt({ outputs: ['x'], concurrency: ${concurrency}, state: { items: { collection: 'list' } },
      async process({ n }, { state: { items }, emit }) {
        if (n === 'open') open();
        await gate;
        items.push(n);
        emit([[...items]]);
      } })`;
    const host = await StateHost.start(t, boltSource(bolt, GATE), { features: ['batch', 'state', 'order'], conf: LIMIT });
    assert.deepEqual(await host.handle(['ann', 'slow']), [{ fails: [1] }]);
    assert.match(host.errors[0], MESSAGE);
    host.write({ command: 'resume', id: 1 });
    assert.deepEqual((await host.handle(['ann', 'open']))[0].emits, [[2, [['open']]]]);
  });
}

test('the wait behind a slow step of an ordered flow does not count', async (t) => {
  const source = `import { spout, topology } from 'gstorm';\n${GATE}
    export default topology('t', (t) => {
      t.stream('source', spout(['word'], () => {})).map('x', async ({ word }) => (word === 'slow' ? gate : word));
    });`;
  const { topology } = await Describing.of(t, source);
  const plan = { last: topology.steps.at(-1).key, steps: [{ source: 'source', emits: ['x'] }] };
  const conf = { ...LIMIT, 'gstorm.concurrency': 8, 'gstorm.concurrency.ordered': true };
  const host = await Host.task(t, source, { conf, env: { GSTORM_STEPS: JSON.stringify(plan) } });
  host.tuple(['slow']);
  const messages = await host.handle(['quick']);
  assert.deepEqual(commands(messages).sort(), ['ack', 'emit', 'error', 'fail']);
  assert.deepEqual(tuples(messages), [['quick']]);
});
