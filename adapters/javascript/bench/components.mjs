// The components that bench.js measures. They report their CPU time whenever the host sends a tick, activates a spout, or sends the text
// "report" to a flow, which has no ticks.
import { readFileSync, writeSync } from 'node:fs';
import { bolt, reliableSpout, spout, topology } from 'gstorm';

const sentences = readFileSync(new URL('../../../bench/components/sentences.txt', import.meta.url), 'utf8').trim().split('\n');

function report() {
  const { user, system } = process.cpuUsage();
  writeSync(2, `${user + system}\n`); // process.stderr goes to the log
}

// No tick comes by itself during a measurement.
const options = { tick: [1e6, () => report()] };

const bolts = {
  split: bolt(['word'], ({ text }, { emit }) => { for (const word of text.split(' ')) emit([word]); }, options),
  yields: bolt(['word'], function* ({ text }) { for (const word of text.split(' ')) yield [word]; }, options),
  returns: bolt(['word'], ({ text }) => text.split(' ').map((word) => [word]), options),
  count: bolt(['word', 'count'], () => {
    const counts = new Map();
    return { process({ text }) { counts.set(text, (counts.get(text) ?? 0) + 1); }, close({ emit }) { emit(['', counts.size]); } };
  }, options),
  running: bolt(['word', 'count'], () => {
    const counts = new Map();
    return ({ text }, { emit }) => {
      counts.set(text, (counts.get(text) ?? 0) + 1);
      emit([text, counts.get(text)]);
    };
  }, options),
  awaits: bolt(['word'], async ({ text }, { emit }) => emit([await text]), { ...options, concurrency: 16 }),
  totals: bolt(['word'], ({ text }, { state }) => [(state.account[0] += text.length)], { ...options, state: { account: () => [0, 0] } }),
  kept: bolt(['word', 'count'], ({ text }, { state, emit }) => emit([text, (state.count += 1)]), { ...options, state: { count: () => 0 } }),
};

const spouts = {
  next: spout(['text'], () => {
    let n = 0;
    return { activate: report, next({ emit }) { emit([sentences[n % sentences.length]], { id: n }); n += 1; } };
  }),
  stream: reliableSpout({
    outputs: ['text'],
    activate: report,
    *stream() { for (let n = 0; ; n++) yield [sentences[n % sentences.length]]; },
  }),
};

function words({ text }) {
  if (text !== 'report') return text.split(' ');
  report();
  return [];
}

export default topology('bench', (t) => {
  const flow = t.stream('next', spouts.next);
  flow.flatMap('word', words);
  flow.flatMap('word', words).filter((t) => t.word.length > 1).map('word', (t) => t.word.toUpperCase());
  t.spout('stream', spouts.stream);
  for (const [id, component] of Object.entries(bolts)) t.bolt(id, component).fields('next', 'text');
});
