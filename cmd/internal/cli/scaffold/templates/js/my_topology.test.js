import assert from 'node:assert/strict';
import test from 'node:test';
import { Decimal } from 'gstorm';
import { harness } from 'gstorm/testing';
import topology from './my_topology.js';

test('adds up the paid orders of an hour', async (t) => {
  const h = await harness(topology, { test: t });
  for (const status of ['paid', 'cancelled', 'paid']) {
    await h.send('orders', { at: '2026-03-02T10:05:00Z', user: 'ann', amount: '0.12', status });
  }
  await h.advanceWatermark('2026-03-02T11:00:00Z');

  const hour = [new Date('2026-03-02T10:00:00Z'), new Date('2026-03-02T11:00:00Z')];
  assert.deepEqual(await h.received('output'), [['ann', ...hour, new Decimal('0.24')]]);
});
