'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { batchBolt, bolt } = require('..');
const { boltSource } = require('./support/host');
const { StateHost } = require('./support/state_host');

const CART = `bolt({
  outputs: ['x'],
  state: { items: () => [] },
  process({ n }, { state, timer }) {
    state.items.push(n);
    timer('abandoned', { after: 0.5 });
    timer('reminded', n ? { after: 60 } : null);
    if (n === 'odd') throw new Error('odd');
  },
  async timer(name, { key, state, emit, timer }) {
    await null;
    emit([[name, key, state.items]]);
    timer('abandoned', { after: 5 });
    if (name === 'odd') throw new Error('not now');
    state.items = null;
  },
})`;

const timers = (batches) => batches.flatMap((batch) => batch.timers ?? []);

test('a timer is set with the ack of the tuple', async (t) => {
  const host = await StateHost.start(t, boltSource(CART));
  const set = timers(await host.handle(['ann', 'tea'], ['ann', null], ['ann', 'odd']));
  assert.deepEqual(set, [['abandoned', ['ann'], 1, 500], ['reminded', ['ann'], 1, 60000], ['abandoned', ['ann'], 2, 500], ['reminded', ['ann']]]);
});

test('the function for timers has the states of the key', async (t) => {
  const host = await StateHost.start(t, boltSource(CART));
  await host.handle(['ann', 'tea'], ['bob', 'rum']);
  const [{ emits, ...others }] = await host.call(['abandoned', ['ann']]);
  assert.deepEqual(emits, [[3, [['abandoned', 'ann', ['tea']]]]]);
  assert.deepEqual(others, { puts: [['items', ['ann']]], timers: [['abandoned', ['ann'], 3, 5000]], acks: [3] });
  assert.deepEqual(await host.call(['odd', ['bob']]), [{ fails: [4] }]);
  assert.deepEqual([host.asked, host.errors.length], [[[['ann'], ['bob']]], 1]);
});

test('a bolt with timers needs no state', async (t) => {
  for (const [grouping, key] of [[['n'], [1]], [['word', 'n'], ['é', 1]], [[], []]]) {
    const source = "class { process(t, { timer }) { timer('x', { after: 1 }); } timer(name, { key }) { return [[[name, key]]]; } }";
    const host = await StateHost.start(t, boltSource(`bolt(['x'], ${source}, { state: {} })`), { grouping });
    assert.deepEqual(timers(await host.handle(['é', 1])), [['x', key, 1, 1000]]);
    const [{ emits }] = await host.call(['x', key]);
    assert.deepEqual(emits, [[2, [['x', key.length === 1 ? key[0] : key]]]]);
    assert.deepEqual(host.asked, [[key]]);
  }
});

test('the declaration', () => {
  const hooks = { process() {}, timer() {} };
  assert.deepEqual(bolt({ ...hooks, state: {} }).config, { 'gstorm.state': {}, 'gstorm.timers': true });
  assert.deepEqual(bolt(['x'], () => () => {}, { timer() {}, state: { n: () => 0 } }).config, { 'gstorm.state': { n: {} }, 'gstorm.timers': true });
  assert.deepEqual(bolt(hooks).config, {}); // a helper of that name
  assert.throws(() => batchBolt({ every: 1, batch() {}, timer() {}, state: {} }), /a batchBolt can not have timers/);
});

test('a timer that can not be set is an error', async (t) => {
  const both = ["{ timer('x', { after: -1 }); }, state: {}, timer() {} }", "{ timer('x', { after: 1 }); }, state: { n: () => 0 } }"];
  const messages = [/takes \{ after: seconds \}, or null to delete the timer x, and not -1/, /the bolt has no timers/];
  for (const [i, rest] of both.entries()) {
    const host = await StateHost.start(t, boltSource(`bolt({ process(t, { timer }) ${rest})`));
    await host.handle(['a']);
    assert.match(host.errors[0], messages[i]);
  }
});
