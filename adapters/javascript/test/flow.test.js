'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Describing } = require('./support/describing');
const { Host, tuples } = require('./support/host');

// How flows are recorded, and how a task runs their steps. The tests of internal/load/launch check what gstorm makes of them.

const HEAD = `import { bolt, spout, topology } from 'gstorm';
const posts = spout(['user', 'text'], () => {});
const save = bolt([], () => {});
export default topology('t', (t) => {
  const written = t.stream('posts', posts);
`;
// The line of the first statement after the head.
const FIRST = HEAD.split('\n').length;

const source = (body) => `${HEAD}${body}\n});\n`;

/** Starts a task of the last steps of a topology's function. emits: the fields of each. */
async function task(t, body, emits, last, conf = {}) {
  const { topology } = await Describing.of(t, source(body));
  const plan = { last: last ?? topology.steps.at(-1).key, steps: emits.map((fields) => ({ source: 'posts', emits: fields })) };
  return Host.task(t, source(body), {
    component: 'posts.steps',
    conf,
    inputs: { posts: ['user', 'text'] },
    outputs: { default: emits.at(-1) },
    env: { GSTORM_STEPS: JSON.stringify(plan) },
  });
}

test('each call is a step with its line', async (t) => {
  const body = `const words = written.flatMap('word', (t) => t.text.split(' '));
  words.groupBy('word').slidingWindow(60, 10).sum('n', 'total').to('save', save);
  words.to('save-2', save, { tasks: 2 });`;
  const { topology } = await Describing.of(t, source(body));
  assert.deepEqual(topology.components.map(({ id }) => id), ['posts', 'save', 'save-2']);
  const steps = topology.steps.map((s) => [s.op, s.from, s.fields, s.options, s.component, s.at.line - FIRST]);
  assert.deepEqual(steps, [
    ['stream', [], [], {}, 'posts', -1],
    ['flat_map', [0], ['word'], {}, undefined, 0],
    ['group_by', [1], ['word'], {}, undefined, 1],
    ['window', [2], [], { length: 60, slide: 10 }, undefined, 1],
    ['sum', [3], ['total'], { field: 'n' }, undefined, 1],
    ['to', [4], [], {}, 'save', 1],
    ['to', [1], [], { fixed_tasks: true }, 'save-2', 2],
  ]);
});

test('a task finds its steps when the flows are in another order', async (t) => {
  const body = `for (const who of process.env.GSTORM_ROLE === 'task' ? ['ann', 'bob'] : ['bob', 'ann'])
    written.filter(({ user }) => user === who).map(who, ({ text }) => text);`;
  const host = await task(t, body, [['user', 'text'], ['ann']]);
  assert.deepEqual(tuples(await host.handle(['ann', 'a'], { from: 'posts' })), [['a']]);
  assert.deepEqual(tuples(await host.handle(['bob', 'b'], { from: 'posts' })), []);
});

test('a step that the file no longer has', async (t) => {
  const host = await task(t, "written.map('a', () => 1);", [['a']], 'gone');
  assert.match((await host.takeUntil('error')).at(-1).msg, /has no step posts\.steps now, but had it when it was described/);
});

test('functions may be async', async (t) => {
  const body = `written.each('size', async ({ text }) => text.length).filter(async ({ size }) => size > 1)
  .flatMap('word', async ({ text }) => text.split(' ')).peek(async ({ word }) => { if (word === 'bad') throw new Error('no good'); })
  .map('word', ({ word }) => word.toUpperCase());`;
  const sized = ['user', 'text', 'size'];
  const host = await task(t, body, [sized, sized, ['word'], ['word'], ['word']]);
  const got = [];
  for (const text of ['a b', 'a', 'a bad b']) {
    const messages = await host.handle(['u', text], { from: 'posts' });
    got.push([tuples(messages), messages.at(-1).command]);
  }
  assert.deepEqual(got, [
    [[['A'], ['B']], 'ack'],
    [[], 'ack'],
    [[], 'fail'],
  ]);
});

for (const ordered of [true, false])
  test(`concurrent steps, ordered: ${ordered}`, async (t) => {
    const body = `let open; const gate = new Promise((resolve) => (open = resolve));
    written.map('x', async ({ text }) => {
      if (text === 'slow') await gate;
      if (text === 'bad') throw new Error('no good');
      if (text === 'fast') setImmediate(open);
      return text;
    }).concurrency(3, { ordered: ${ordered} });`;
    const [, step, { options }] = (await Describing.of(t, source(body))).topology.steps;
    assert.deepEqual(options, { n: 3, ordered });
    const host = await task(t, body, [['x']], step.key, { 'gstorm.concurrency': 3, 'gstorm.concurrency.ordered': ordered });
    for (const text of ['slow', 'bad', 'fast']) host.write({ id: text, comp: 'posts', stream: 'default', task: 1, tuple: ['u', text] });
    const messages = [...(await host.takeUntil('emit')), ...(await host.takeUntil('emit'))];
    assert.deepEqual(tuples(messages).flat(), ordered ? ['slow', 'fast'] : ['fast', 'slow']);
  });

for (const [line, message] of Object.entries({
  'written.map(() => 1)': 'map needs the names of its fields first',
  "written.map('a')": 'map needs a function',
}))
  test(`a mistake has its line: ${line}`, async (t) => {
    const problem = await Describing.problem(t, `${HEAD}${line};\n});\n`);
    assert.ok(problem.startsWith(`topology.mjs:${FIRST}: error: ${message}`), problem);
  });

for (const [name, texts, count] of [
  ['warns once of an object with its field', ['big', 'big'], 1],
  ['ignores other objects and late results', [...Array(16).fill('a'), 'big'], 0],
])
  test(`each ${name}`, async (t) => {
    const host = await task(t, "written.each('big', ({ user, text }) => ({ user, [text]: 1 }));", [['user', 'text', 'big']]);
    const messages = [];
    for (const text of texts) messages.push(...(await host.handle(['ann', text], { from: 'posts' })));
    const warnings = messages.filter(({ level }) => level === 3);
    assert.equal(warnings.length, count);
    for (const { msg } of warnings) assert.ok(msg.includes(`topology.mjs:${FIRST}: the function of each returns an object with the key big`), msg);
    assert.deepEqual(tuples(messages).at(-1), ['ann', 'big', { user: 'ann', big: 1 }]);
  });
