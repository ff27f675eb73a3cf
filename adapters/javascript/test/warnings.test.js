'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { batchBolt } = require('..');
const { Describing } = require('./support/describing');
const { Host, boltSource, spoutSource, tuples } = require('./support/host');

// Code that runs but is probably wrong gets one warning with its line. Similar code that is right gets none.

const ROWS = { fields: ['tuples'], values: [[{ user: 'ann' }, { user: 'bob' }]] };

/** Sends a tuple twice, and checks that the log has only the expected line, if any. Resolves to the first emitted tuple. */
async function check(host, values, expected) {
  await host.handle(values);
  await host.handle(values);
  await host.finish();
  const said = host.messages.flatMap(({ msg }) => msg ?? []);
  assert.equal(said.length, expected ? 1 : 0, said.join('\n'));
  if (expected) assert.match(said[0], new RegExp(`^topology.mjs:3: .*${expected}`));
  return tuples(host.messages)[0];
}

for (const [bolt, expected, { fields = ['user'], values = ['ann'] } = {}] of [
  ["bolt(['x'], (t) => [!t.usr])", 'no field usr.*did you mean user'],
  ["bolt(['x'], (t) => [t.lang ?? 'en'])", undefined],
  ["bolt(['x'], (t) => ({ x: 1 }))", 'nested as x.x'],
  ['bolt([], class { process(t) {} cleanup() {} })', 'cleanup is not a hook.*did you mean close'],
  ['bolt({ process(t) {}, prepar() {} })', 'did you mean prepare'],
  ['bolt([], () => ({ process(t) {}, clsoe() {} }))', 'did you mean close'],
  ['bolt([], class { process(t) { this.cleanup(); } cleanup() {} })', undefined],
  ['writer({ write(rows) {}, onClose() {} })', 'did you mean close', { fields: ['tuples', 'writer', 'number'], values: [[], 'w', 1] }],
  ['writer((rows) => { rows.map(({ usr }) => usr); })', 'did you mean user', { fields: ['tuples', 'writer', 'number'], values: [...ROWS.values, 'w', 1] }],
  ['batchBolt({ every: 1, maxSize: 1, key: (t) => { t.user; } }, (key) => {})', 'key has braces but no return'],
]) {
  test(`${expected ? 'warns' : 'is silent'}: ${bolt}`, async (t) => {
    await check(await Host.task(t, boltSource(bolt), { inputs: { source: fields } }), values, expected);
  });
}

test('the rows of a window warn of a typo and stay plain objects', async (t) => {
  const bolt = "windowBolt({ outputs: ['x'], call: true }, (w, [a, b], { emit }) => emit([[!a.usr, same(a, structuredClone(a)), (b.usr = 1), b]]))";
  const source = boltSource(bolt, "import { isDeepStrictEqual as same } from 'node:util';");
  const host = await Host.task(t, source, { inputs: { source: ROWS.fields } });
  assert.deepEqual(await check(host, ROWS.values, 'did you mean user'), [[true, true, 1, { user: 'bob', usr: 1 }]]);
});

for (const [step, emits, emitted, expected, { fields = ['user'], values = ['ann'] } = {}] of [
  ["map('x', (o) => ({ ...o, n: 1 }))", ['x'], [{ user: 'ann', n: 1 }]],
  ["peek((o) => { o.user = 'bob'; })", ['user'], ['bob']],
  ["peek(async (o) => { o.user = await 'bob'; })", ['user'], ['bob']],
  ['filter((o) => !o.usr)', ['user'], ['ann'], 'did you mean user'],
  ['filter((o) => { o.user > 5; })', ['user'], undefined, 'filter has braces but no return'],
  ['filter((o) => { if (!o.user) return true; })', ['user'], undefined],
  ['filter((o) => o.user && { a: 1 })', ['user'], ['ann']],
  ["flatMap('x', (o) => { [o.user]; })", ['x'], undefined, 'flatMap has braces but no return'],
  ["each('x', (o) => ({ x: 1 }))", ['user', 'x'], ['ann', { x: 1 }], 'nested as x.x'],
  ["aggregate('x', (all) => all.filter((o) => o.usr !== 'ann').length)", ['x'], [2], 'did you mean user', ROWS],
]) {
  test(`a flow: ${step}`, async (t) => {
    const source = `import { spout, topology } from 'gstorm';\n\nexport default topology('t', (t) => { t.stream('source', spout(['user'], () => {})).${step}; });`;
    const { topology } = await Describing.of(t, source);
    const env = { GSTORM_STEPS: JSON.stringify({ last: topology.steps.at(-1).key, steps: [{ source: 'source', emits }] }) };
    const host = await Host.task(t, source, { inputs: { source: fields }, outputs: { default: emits }, env });
    assert.deepEqual(await check(host, values, expected), emitted);
  });
}

test('a spout with the hook of a bolt', async (t) => {
  const host = await Host.task(t, spoutSource("spout({ outputs: ['x'], next(ctx) {}, prepare() {} })"));
  assert.match((await host.command('next'))[0].msg, /prepare is not a hook.*did you mean open/);
});

test('a hook among the options', () => {
  assert.match(batchBolt({ every: 1, close() {} }, (key) => key).warnings[0].message, /close is among the options/);
});
