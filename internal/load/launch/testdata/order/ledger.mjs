import { existsSync, writeFileSync } from 'node:fs';
import { bolt, spout, topology } from 'gstorm';

/** Fails once for each name. */
function fault(name, exits = false) {
  const mark = new URL(`${import.meta.url}.${name}`);
  if (existsSync(mark)) return;
  writeFileSync(mark, '');
  if (exits) process.kill(process.pid, 'SIGKILL');
  throw new Error(name);
}

let at = 0;
const numbers = spout({
  outputs: ['key', 'n', 'at'],
  eventTime: { field: 'at' },
  position: () => at,
  seek: (position) => { at = position; },
  next({ emit, finish }) {
    if (at === 1000) return finish();
    emit([`k${at % 7}`, at, 1_000_000_000 + at]);
    at += 1;
  },
});
const purses = bolt({
  outputs: ['key', 'sum'],
  state: { sum: () => 0 },
  process({ n }, { key, state, timer, emit }) {
    if (state.sum === 0) timer('payday', { after: 100 });
    state.sum = ((state.sum * 31 + n) % 1_000_003) + 1;
    emit([key, state.sum]);
    if (n % 97 === 0) fault(`tuple-${n}`, n === 485);
  },
  timer(name, { key, state, emit }) {
    emit([key, -state.sum]);
    if (state.sum % 5 === 0) fault(`timer-${state.sum}`);
    state.sum = null;
  },
});

export default topology('timers', (t) => {
  t.spout('numbers', numbers);
  t.bolt('purses', purses, { parallelism: 2 }).fields('numbers', 'key');
});
