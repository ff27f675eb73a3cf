'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Describing } = require('./support/describing');
const { Host, tuples } = require('./support/host');

// How flows become components, and mistakes in them. e2e/cli/flows_test.go runs them.

const HEAD = `import { bolt, builtin, spout, topology } from 'gstorm';
const posts = spout(['user', 'text'], () => {});
const save = bolt([], () => {});
export default topology('t', (t) => {
  const written = t.stream('posts', posts);
`;
// The line of the first statement after the head.
const FIRST = HEAD.split('\n').length;

/** The ids of the components that a topology's function makes, each with those of its inputs. */
async function components(t, body) {
  const { topology } = await Describing.of(t, `${HEAD}${body}\n});\n`);
  return Object.fromEntries(topology.components.map(({ id, inputs }) => [id, inputs.map(({ from }) => from)]));
}

test('steps are one bolt until others need their tuples', async (t) => {
  const body = `const words = written.flatMap('word', (t) => t.text.split(' ')).filter((t) => t.word);
  words.each('size', (t) => t.word.length).to('save', save);
  words.project('word').to('save-2', save);`;
  assert.deepEqual(await components(t, body), {
    posts: [],
    save: ['posts.each_size'],
    'save-2': ['posts.project_word'],
    'posts.flat_map_word_filter': ['posts'],
    'posts.each_size': ['posts.flat_map_word_filter'],
    'posts.project_word': ['posts.flat_map_word_filter'],
  });
});

test('functions may be async', async (t) => {
  const body = `written.each('size', async ({ text }) => text.length).filter(async ({ size }) => size > 1)
  .flatMap('word', async ({ text }) => text.split(' ')).peek(async ({ word }) => { if (word === 'bad') throw new Error('no good'); })
  .map('word', ({ word }) => word.toUpperCase());`;
  const host = await Host.task(t, `${HEAD}${body}\n});\n`, {
    component: 'posts.each_size_filter_flat_map_word_peek_map_word',
    inputs: { posts: ['user', 'text'] },
    outputs: { default: ['word'] },
  });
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

for (const [line, message] of Object.entries({
  "written.project('txt')": 'project: there is no field txt, did you mean text? (there are: user, text)',
  "written.each('text', () => 1)": 'each: there is a field text already',
  'written.map(() => 1)': 'map needs the names of its fields first',
  "written.map('a')": 'map needs a function',
  "written.sum('text')": 'sum needs a window: tumblingWindow(60)',
  "written.top(3, { by: 'text' })": 'top needs a window',
  "written.tumblingWindow(5).top(3, { by: 'txt' })": 'top: there is no field txt, did you mean text?',
  "written.tumblingWindow(5).map('n', () => 1)": "map can't follow a window: aggregate it first",
  "written.groupBy('user').parallelism(3)": 'parallelism is about the step before it',
  "written.merge(written.map('n', () => 1)).filter(() => true)": 'the merged flows have different fields',
  "t.stream('lines', builtin('lines', { path: 'a' })).filter(() => true)":
    'filter has to know the fields of lines: name them with the option outputs',
}))
  test(`a mistake has its line: ${line}`, async (t) => {
    const problem = await Describing.problem(t, `${HEAD}${line};\n});\n`);
    assert.ok(problem.startsWith(`topology.mjs:${FIRST}: error: ${message}`), problem);
  });
