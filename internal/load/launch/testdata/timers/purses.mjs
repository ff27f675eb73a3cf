import { bolt, spout, topology } from 'gstorm';

let at = 0;
const numbers = spout({
  outputs: ['key', 'n', 'at'],
  eventTime: { field: 'at' },
  position: () => at,
  seek: (position) => { at = position; },
  async next({ emit, finish }) {
    if (at === 1000) return finish();
    await new Promise((resolve) => setTimeout(resolve, 1));
    emit([`k${at % 7}`, at, 1_000_000_000 + at]);
    at += 1;
  },
});
const purses = bolt({
  outputs: ['key', 'sum'],
  state: { sum: () => 0 },
  process({ n }, { state, timer }) {
    if (state.sum === 0) timer('payday', { after: 100 });
    state.sum += n;
  },
  timer(name, { key, state, emit }) {
    emit([key, state.sum]);
    state.sum = null;
  },
});

export default topology('timers', (t) => {
  t.spout('numbers', numbers);
  t.bolt('purses', purses, { parallelism: 2 }).fields('numbers', 'key');
});
