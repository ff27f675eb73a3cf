'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Describing } = require('./support/describing');
const { Host, boltSource, spoutSource, tuples } = require('./support/host');
const { StateHost } = require('./support/state_host');

// What a programmer who knows only JavaScript writes: it works, or it fails at once with the reason.

/** Has a bolt with the fields a and b handle the tuple [1, 2] twice. Resolves to the first tuples and to all log lines and errors. */
async function outcome(t, handler, { fields = ['a', 'b'], inputs = ['x', 'y'] } = {}) {
  const options = { inputs: { source: inputs }, outputs: { default: fields } };
  const host = await Host.task(t, boltSource(`bolt(${JSON.stringify(fields)}, ${handler})`), options);
  const emitted = tuples(await host.handle([1, 2]));
  await host.handle([1, 2]);
  await host.finish();
  return { emitted, said: host.messages.flatMap(({ msg }) => msg ?? []) };
}

for (const [handler, emitted, options] of [
  ['(t, { emit }) => emit({ b: 2, a: 1 })', [[1, 2]]],
  ['(t, { emit }) => emit(new (class { b = 2; a = 1; })())', [[1, 2]]],
  ['(t) => ({ b: 2, a: 1 })', [[1, 2]]],
  ['(t) => [{ b: 2, a: 1 }, { a: 3, b: 4 }]', [[1, 2], [3, 4]]],
  ['function* (t) { yield { b: 2, a: 1 }; }', [[1, 2]]],
  ['(t) => ({ values: [8, 9], a: 1 })', [[1, [8, 9]]], { fields: ['a', 'values'] }],
  ['(t) => ({ values: [8], name: 1 })', [[{ values: [8], name: 1 }]], { fields: ['row'] }],
  ['(t) => ({ ...t, b: 3 })', [[1, 3]], { inputs: ['a', 'b'] }],
  ['(t) => Object.assign(t, { y: 3 })', [[1, 3]]],
  ['(t) => t', [[1, 2]], { inputs: ['values', 'stream'] }],
]) {
  test(`is emitted: ${handler}`, async (t) => assert.deepEqual(await outcome(t, handler, options), { emitted, said: [] }));
}

for (const [handler, message] of [
  ['(t, { emit }) => emit({ a: 1, bb: 2 })', /^topology.mjs:3: .*needs exactly the keys a, b, and this one lacks b and has the unknown key bb/],
  ['(t) => [new Map().keys(), 2]', /^topology.mjs:3: .*field a is an iterator/],
]) {
  test(`is refused: ${handler}`, async (t) => assert.match((await outcome(t, handler)).said[0], message));
}

for (const [handler, message] of [
  ['(t, { emit }) => { if (t.x > 5) emit([0, 0]); return [1, 2]; }', /has returned an array, which is not emitted/],
  ['async (t, { emit }) => ({ a: 1, b: 2 })', /has returned an object, which is not emitted/],
  ['{ process() {}, *close() {} }', /close is a generator, so its code never runs/],
  ['(t, { emit }) => [1].map(async () => {})', /use Promise.all/],
  ['(t, { emit }) => [1].forEach(async (n) => emit([await n, 2]))', /emit is called after its tuple was acked/],
]) {
  test(`gets one warning with its line: ${handler}`, async (t) => {
    const { said } = await outcome(t, handler);
    assert.equal(said.length, 1);
    assert.match(said[0], /^topology.mjs:3: /);
    assert.match(said[0], message);
  });
}

test('a spout that takes ctx and returns a tuple gets a warning', async (t) => {
  const host = await Host.task(t, spoutSource("spout({ outputs: ['x'], next: (ctx) => [1] })"));
  assert.match((await host.command('next'))[0].msg, /has returned an array, which is not emitted/);
});

test('a step of a flow yields its fields by name, and may be an async generator', async (t) => {
  const source = `import { spout, topology } from 'gstorm';
    export default topology('t', (t) => {
      t.stream('source', spout(['word'], () => {})).flatMap(['a', 'b'], async function* ({ word }) { yield { b: word, a: 1 }; });
    });`;
  const { topology } = await Describing.of(t, source);
  const plan = { last: topology.steps.at(-1).key, steps: [{ source: 'source', emits: ['a', 'b'] }] };
  const host = await Host.task(t, source, { outputs: { default: ['a', 'b'] }, env: { GSTORM_STEPS: JSON.stringify(plan) } });
  assert.deepEqual(tuples(await host.handle(['w'])), [[1, 'w']]);
});

test('a value that JSON changes is refused, however many values came before it', async (t) => {
  const values = ['new Map()', 'new Set()', 'new (class extends Date {})(0)', 'new (class A {})()', 'Object.create(null)', "'ab'.match(/a/)", '{ toJSON: () => 1 }'];
  const bolt = `bolt({ outputs: ['x'], state: { one: () => null, all: { collection: 'list' } }, process({ word, n }, { state }) {
    const value = { nested: [n < 0 ? n : [${values}][n]] };
    if (word === 'one') state.one = value; else state.all.push(value);
  } })`;
  const host = await StateHost.start(t, boltSource(bolt));
  for (const word of ['one', 'all']) {
    await host.handle(...Array.from({ length: 150 }, (_, i) => [word, -1 - i]));
    await host.handle(...values.map((_, i) => [word, i]));
  }
  assert.equal(host.errors.filter((error) => error.includes('would come back as')).length, 2 * values.length);
});

test('a state may have the name of a property of all objects', async (t) => {
  const bolt = "bolt({ outputs: ['x'], state: { constructor: () => 0 }, process: (t, { state }) => [(state.constructor += 1)] })";
  const host = await StateHost.start(t, boltSource(bolt));
  assert.deepEqual((await host.handle(['ann', 1]))[0].emits, [[1, [1]]]);
});

test('a position that JSON changes gets a warning', async (t) => {
  const spout = "spout({ outputs: ['x'], position: () => new Date(0), seek() {}, next({ emit }) { emit([1]); } })";
  const host = await StateHost.start(t, spoutSource(spout), { features: ['batch', 'position'] });
  await host.ask(1);
  assert.match(host.messages.find(({ msg }) => msg).msg, /after a restart seek gets "1970-01-01T00:00:00.000Z"/);
});

test('a debugger statement gets a warning that says how to stop at it', async (t) => {
  const source = boltSource("bolt([], (t) => {\n  // debugger;\n  log.info('a; debugger; b');\n  debugger;\n  if (t.word) debugger;\n})");
  const { problems } = (await Describing.of(t, source)).topology;
  assert.deepEqual(problems.map(({ at }) => at.line), [6, 7]);
  assert.match(problems[0].message, /gstorm run FILE --debug COMPONENT/);
});
