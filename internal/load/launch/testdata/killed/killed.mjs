import { bolt, reliableSpout, topology, windowBolt } from 'gstorm';

const events = reliableSpout({
  outputs: ['id', 'at'],
  async *stream() {
    for (let id = 0; id < 1000; id++) {
      await new Promise((resolve) => setTimeout(resolve, 1));
      yield [id, 1_000_000_000 + Math.floor(id / 10) - (id % 2)];
    }
  },
});
const before = bolt(['id'], ({ id }, { emit }) => emit([id]));
const together = windowBolt({ outputs: ['start', 'ids'], length: 10 }, (w, tuples, { emit }) => emit([w.start / 1000, tuples.map((t) => t.id)]));
const behind = bolt(['start', 'ids'], ({ start, ids }, { emit }) => emit([start, ids]));

export default topology('killed', (t) => {
  t.spout('events', events, { config: { 'gstorm.time.field': 'at', 'gstorm.time.lag.secs': 1 } });
  t.bolt('before', before).shuffle('events');
  t.bolt('together', together).global('before');
  t.bolt('behind', behind).global('together');
});
