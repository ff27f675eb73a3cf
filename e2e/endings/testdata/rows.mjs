// Writes rows in a way that the test chooses, and comes to an end in another.
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import { bolt, reliableSpout, topology } from 'gstorm';

const [folder, count, how, ending, at] = process.argv.slice(2);
const file = `${folder}/rows`;

const rows = reliableSpout({
  outputs: ['n'],
  *stream() {
    for (let n = 0; n < Number(count); n++) yield [n];
  },
});

/** The first process that comes to the row ends; its successor goes on. */
function endOnce(n) {
  if (n !== Number(at) || ending === 'none') return;
  try {
    fs.closeSync(fs.openSync(`${folder}/ended`, 'wx'));
  } catch {
    return;
  }
  if (ending === 'exit') process.exit(0);
  else if (ending === 'abrupt') process.reallyExit(0);
  else process.kill(process.pid, ending === 'kill' ? 'SIGKILL' : 'SIGTERM');
}

const ways = {
  direct: (n) => fs.appendFileSync(file, `${n}\n`),
  pool: (n) => fs.appendFile(file, `${n}\n`, () => {}), // libuv's
  thread: (n) => void setTimeout(() => fs.appendFile(file, `${n}\n`, () => {}), 3),
  promise: async (n) => {
    await new Promise((resolve) => setTimeout(resolve, 3));
    await fs.promises.appendFile(file, `${n}\n`);
  },
  process: (n) => void spawn('/bin/sh', ['-c', 'sleep 0.01; echo "$1" >> "$2"', 'sh', String(n), file]),
};

const save = bolt([], ({ n }) => {
  endOnce(n);
  return ways[how](n);
});

export default topology('endings', (t) => {
  t.spout('rows', rows);
  t.bolt('save', save).shuffle('rows');
});
