'use strict';

// Measures the CPU time of the library and the component per tuple, without a host. The process of a task reads prepared input, as a busy
// host writes it. Several copies of the library take turns:
//
//   node bench/bench.js [-n ROUNDS] [-w split,count] [LIB...]
//
// For instance, before and after a change:
//
//   git worktree add /tmp/before main
//   node bench/bench.js /tmp/before/adapters/javascript/lib lib
//
// The time between two reports of a component is one sample. A process's result is the lower quartile, because other work on the machine
// makes a sample slower and never faster.

const { spawn } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { once } = require('node:events');
const { parseArgs } = require('node:util');

const TOPOLOGY = path.join(__dirname, 'components.mjs');
const SENTENCES = fs.readFileSync(path.join(__dirname, '../../../bench/components/sentences.txt'), 'utf8').trim().split('\n');
const WORDS = SENTENCES.flatMap((sentence) => sentence.split(' '));
const FEATURES = ['finished', 'busy', 'error_at', 'batch', 'level', 'end', 'state'];

// The texts that each component gets; none for a spout.
const WORK = {
  split: SENTENCES,
  yields: SENTENCES,
  returns: SENTENCES,
  'next.flat_map_word': SENTENCES,
  'next.flat_map_word_filter_map_word': SENTENCES,
  count: WORDS,
  running: WORDS,
  awaits: WORDS,
  totals: WORDS,
  kept: WORDS,
  next: undefined,
  stream: undefined,
};

// What gstorm tells the tasks of flows; see spec/flows.md.
const WORD = { source: 'next', emits: ['word'] };
const STEPS = {
  'next.flat_map_word': { last: 'next flat_map word 1', steps: [WORD] },
  'next.flat_map_word_filter_map_word': { last: 'next flat_map word filter map word 1', steps: [WORD, WORD, WORD] },
};

const PER_FRAME = 200;
const FRAMES = 25; // per sample
const SAMPLES = 32;
const WARM_UP = 8; // samples that are left out, because V8 has not compiled everything yet

const frame = (message) => `${JSON.stringify(message)}\nend\n`;

function handshake(component) {
  const outputs = ['count', 'running', 'kept'].includes(component) ? ['word', 'count'] : ['text'];
  return frame({
    conf: {},
    gstorm: { v: 1, features: FEATURES },
    context: {
      taskid: 2,
      componentid: component,
      'task->component': { 1: 'next', 2: component },
      'source->stream->fields': { next: { default: ['text'] } },
      'source->stream->grouping': { next: { default: { type: 'FIELDS', fields: ['text'] } } },
      'stream->outputfields': { default: outputs },
      'stream->target->grouping': { default: { sink: { type: 'SHUFFLE' } } },
    },
  });
}

/** Writes tuples to a bolt, and a tick after each sample. */
async function feed(task, texts, isFlow) {
  const tick = isFlow
    ? frame({ id: '0', comp: 'next', stream: 'default', task: 1, tuple: ['report'] })
    : frame({ id: '0', comp: '__system', stream: '__tick', task: -1, tuple: [1] });
  task.stdout.on('data', (chunk) => {
    const at = chunk.indexOf('{"command":"get"'); // of a bolt with state, which then waits for the answer
    if (at >= 0) task.stdin.write(frame({ command: 'values', values: JSON.parse(chunk.subarray(at, chunk.indexOf('\n', at))).keys.map(() => ({})) }));
  });
  task.stdin.write(tick);
  for (let i = 0, first = 1; i < SAMPLES; i++) {
    let input = '';
    for (let j = 0; j < FRAMES; j++, first += PER_FRAME) {
      const batch = Array.from({ length: PER_FRAME }, (_, k) => [texts[(first + k) % texts.length]]);
      input += frame({ first, comp: 'next', stream: 'default', task: 1, batch });
    }
    if (!task.stdin.write(input + tick)) await once(task.stdin, 'drain');
  }
  task.stdin.end();
}

/** Asks a spout for tuples, and acks them with the next command. */
async function pull(task) {
  let text = '';
  const output = task.stdout.setEncoding('utf8')[Symbol.asyncIterator]();
  const answer = async () => {
    const ids = [];
    for (;;) {
      for (let end; (end = text.indexOf('\nend\n')) >= 0; ) {
        const message = JSON.parse(text.slice(0, end));
        text = text.slice(end + 5);
        for (const { tuples } of message.emits ?? []) for (const [id] of tuples) ids.push(id);
        if (message.pid || message.sync || message.command === 'sync') return ids;
      }
      text += (await output.next()).value;
    }
  };
  const ask = (command) => {
    task.stdin.write(frame({ id: '', ...command }));
    return answer();
  };
  await answer();
  for (let i = 0, acks = []; i <= SAMPLES; i++) {
    await ask({ command: 'activate' });
    for (let left = PER_FRAME * FRAMES; left > 0; left -= acks.length) acks = await ask({ command: 'next', n: PER_FRAME, acks });
  }
  task.stdin.end();
  while (!(await output.next()).done); // the process is closed only when all its output has been read
}

/** Returns the microseconds per tuple. */
async function measure(work, library) {
  const boot = path.resolve(library, 'boot.js');
  const env = { ...process.env, GSTORM_STEPS: JSON.stringify(STEPS[work]) };
  const task = spawn(process.execPath, [boot, 'task', TOPOLOGY, '--component', work], { env });
  let errors = '';
  task.stderr.setEncoding('utf8').on('data', (text) => (errors += text));
  const closed = once(task, 'close');
  task.stdin.write(handshake(work));
  await (WORK[work] ? feed(task, WORK[work], work.includes('.')) : pull(task));
  const [status] = await closed;
  const reports = errors.trim().split('\n').map(Number);
  if (status !== 0 || reports.length !== SAMPLES + 1) throw new Error(`${work} has failed with ${boot} (status ${status}): ${errors}`);
  const samples = reports.slice(1).map((time, i) => time - reports[i]);
  const sorted = samples.slice(WARM_UP).sort((a, b) => a - b);
  return sorted[sorted.length >> 2] / (PER_FRAME * FRAMES);
}

const median = (numbers) => [...numbers].sort((a, b) => a - b)[numbers.length >> 1];

async function main() {
  const options = { rounds: { type: 'string', short: 'n', default: '5' }, work: { type: 'string', short: 'w' } };
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const libraries = positionals.length > 0 ? positionals : [path.resolve(__dirname, '../lib')];
  console.log(`us of CPU time per tuple: ${libraries.join(', ')}; how many times as fast as the first`);
  for (const work of values.work?.split(',') ?? Object.keys(WORK)) {
    const rounds = [];
    for (let i = 0; i < Number(values.rounds); i++) {
      const times = [];
      for (const library of libraries) times.push(await measure(work, library));
      rounds.push(times);
    }
    const times = libraries.map((_, i) => median(rounds.map((round) => round[i])).toFixed(3));
    const ratios = libraries.slice(1).map((_, i) => median(rounds.map((round) => round[0] / round[i + 1])).toFixed(2));
    console.log([work.padEnd(15), ...times, ...ratios].join('\t'));
  }
}

main();
