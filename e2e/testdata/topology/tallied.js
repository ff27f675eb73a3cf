// A bolt that counts the tuples of each key, and keeps the last one.
import { bolt } from 'gstorm';

export const changes = bolt({
  state: { changes: () => 0, last: () => null },
  process({ count, sum }, { state }) {
    state.changes += 1;
    state.last = [count, sum];
  },
});
