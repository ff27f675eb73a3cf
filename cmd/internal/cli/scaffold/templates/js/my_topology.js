// Adds up each user's paid orders per hour:
//
//   gstorm run my_topology.js
//   gstorm run my_topology.js --state checkpoints     the next run resumes where this run has ended
import { fileURLToPath } from 'node:url';
import { Decimal, builtin, topology } from 'gstorm';

const order = { at: Date, user: String, amount: Decimal, status: String };
const path = fileURLToPath(new URL('orders.jsonl', import.meta.url));

export default topology('my_topology', (t) => {
  t.configure({ 'gstorm.time.field': 'at', 'gstorm.time.lag.secs': 60 });

  // When your code fails, an outage is waited out, and a bad row becomes a dead letter.
  t.retryOn('TimeoutError', 'ECONNREFUSED');
  t.deadLetterOn(RangeError);

  // `gstorm builtins` lists other sources and sinks, such as kafka and postgres.
  t.stream('orders', builtin('json_lines', { path, types: order }))
    .filter(({ status }) => status === 'paid')
    .groupBy('user')
    .tumblingWindow(3600)
    .sum('amount')
    .name('hourly')
    .to('output', builtin('file', { path: '-', format: 'json' }));
});
