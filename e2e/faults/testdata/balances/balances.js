// Running balances by an async bolt, a batching bolt and a flow, which fail at random. The argument is the input.
const { setTimeout } = require('node:timers/promises');
const { batchBolt, bolt, builtin, listState, topology } = require('gstorm');

const input = process.argv[2];
const booked = (balance, amount) => (balance + amount >= 0 ? balance + amount : balance);

async function call() {
  await setTimeout(Math.random() * 5);
  if (Math.random() < 0.01) throw new Error('on purpose');
}

const outputs = ['account', 'balance'];
const sum = (amounts) => [...amounts].reduce((a, b) => a + b, 0);

const account = bolt({
  outputs,
  state: { amounts: listState() },
  concurrency: 8,
  async process({ amount }, { key, state: { amounts }, emit }) {
    amounts.push(booked(sum(amounts), amount) - sum(amounts));
    emit([key, sum(amounts)]);
    await call();
  },
});

const batches = batchBolt({ outputs, state: { balance: () => 0 }, every: 0.1 }, async (key, tuples, { state, emit }) => {
  for (const { amount } of tuples) emit([key, (state.balance = booked(state.balance, amount))]);
  await call();
});

module.exports = topology('balances', (t) => {
  t.configure({ 'gstorm.state.cache': 5, 'gstorm.commit.secs': 0.2 });
  const save = (flow, name) => flow.to(`save_${name}`, builtin('file', { path: `${input}.${name}` }));
  const bookings = t.stream('bookings', builtin('json_lines', { path: input, fields: ['account', 'amount'] })).groupBy('account');
  save(bookings.to('account', account), 'bolt');
  save(bookings.to('batches', batches), 'batches');
  const book = (balance, { amount }) => call().then(() => booked(balance ?? 0, amount));
  save(bookings.persistentAggregate('balance', book).concurrency(8), 'flow');
});
