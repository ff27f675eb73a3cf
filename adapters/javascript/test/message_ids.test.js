'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { MessageIds } = require('../lib/runtime/message_ids');

test('ids come back once, in whichever order, also when some are pending for long', () => {
  const ids = new MessageIds();
  const pending = [];
  let seed = 1;
  const random = (below) => (seed = (seed * 48271) % 2147483647) % below;
  for (let id = 0; id < 50_000; id++) {
    pending.push([ids.add(id), id]);
    for (let taken = random(3); taken > 0 && pending.length > 0; taken--) {
      const last = pending.length - 1;
      const at = random(2) === 0 ? last : random(pending.length);
      [pending[at], pending[last]] = [pending[last], pending[at]];
      const [number, expected] = pending.pop();
      assert.equal(ids.take(random(2) === 0 ? number : String(number)), expected);
      assert.equal(ids.take(number), undefined);
    }
  }
  assert.ok(new Set(pending.map(([number]) => number)).size > 10);
  for (const [number, expected] of pending) assert.equal(ids.take(number), expected);
});

test('numbers of other processes and other texts belong to no id', () => {
  const ids = new MessageIds();
  const number = ids.add('a');
  for (const other of [number + 1, number - 1, number - 2 ** 31, number + 2 ** 31, 0, 'a', '541-1-0', undefined]) {
    assert.equal(ids.take(other), undefined);
  }
  assert.equal(ids.take(number), 'a');
});
