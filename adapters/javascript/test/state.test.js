'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Describing } = require('./support/describing');
const { boltSource, spoutSource } = require('./support/host');
const { StateHost } = require('./support/state_host');

// State and positions. What all languages do alike is in spec/behaviours/55_state.yaml.

const TOTAL = "bolt({ outputs: ['x'], state: { n: () => 0 }, process(t, { state, emit }) { state.n += 1; emit([state.n]); } })";

test('the values of a key are asked for once, and changed with the ack', async (t) => {
  const host = await StateHost.start(t, boltSource(TOTAL), { values: { '["a"]': { n: 5 } } });
  const frames = await host.handle(['a'], ['b'], ['a']);
  assert.deepEqual(values(frames), [6, 1, 7]);
  assert.deepEqual(host.values, { '["a"]': { n: 7 }, '["b"]': { n: 1 } });
  for (const { emits, acks } of frames) assert.deepEqual(emits.map(([id]) => id), acks);
  await host.handle(['a']);
  assert.deepEqual(host.asked, [[['a'], ['b']]]);
});

test('a frame has the last value of each key that its tuples have left', async (t) => {
  const source = `bolt(['x'], ({ n }, { key, state, emit, fail }) => {
    state.n += 1; state.all.push(n); emit([[key, state.n, state.all.length]]); if (n % 3 === 2) fail();
  }, { state: { n: () => 0, all: () => [] } })`;
  const host = await StateHost.start(t, boltSource(source));
  const frames = await host.handle(...Array.from({ length: 1000 }, (_, n) => [n % 2 ? 'a' : 'b', n]));
  for (const { emits = [], puts: changes = [] } of frames) { // a frame may have only a tuple that has failed
    const last = new Map(emits.map(([, [[key, n, length]]]) => [key, [n, length]]));
    assert.equal(changes.length, 2 * last.size);
    for (const [state, [key], value] of changes) assert.deepEqual(state === 'n' ? value : value.length, last.get(key)[state === 'n' ? 0 : 1]);
  }
  assert.ok(puts(frames).length < 1000);
  assert.deepEqual(Object.values(host.values).map(({ n, all }) => [n, all.length]), [[333, 333], [334, 334]]);
});

test('a value that is changed in place is sent, one that is only read is not', async (t) => {
  const host = await StateHost.start(
    t,
    boltSource("bolt([], (t, { state }) => { if (t.word === 'add') state.all.push(1); else state.all.length; }, { state: { all: () => [] } })"),
    { grouping: [] },
  );
  const sent = [];
  for (const word of ['read', 'read', 'add', 'read']) sent.push(puts(await host.handle([word])));
  assert.deepEqual(sent, [[['all', [], []]], [], [['all', [], [1]]], []]);
});

test('a value that was never set is null, and reading it changes nothing', async (t) => {
  const states = 'state: { a: () => null, b: { ttl: 5 } }';
  const host = await StateHost.start(t, boltSource(`bolt(['x'], (t, { state, emit }) => emit([[state.a, state.b]]), { ${states} })`));
  assert.deepEqual(await host.handle(['a']), [{ emits: [[1, [[null, null]]]], acks: [1] }]);
});

test('null deletes a value, and the next one is made anew', async (t) => {
  const host = await StateHost.start(
    t,
    boltSource("bolt(['x'], (t, { state, emit }) => { emit([state.all.push(1)]); if (state.all.length === 2) state.all = null; }, { state: { all: () => [] } })"),
    { grouping: [] },
  );
  const frames = [];
  for (let i = 0; i < 3; i++) frames.push(...(await host.handle(['a'])));
  assert.deepEqual(values(frames), [1, 2, 1]);
  assert.deepEqual(puts(frames), [['all', [], [1]], ['all', []], ['all', [], [1]]]);
});

test('nothing remains of a handler that fails', async (t) => {
  const host = await StateHost.start(
    t,
    boltSource(`bolt(['x'], HANDLER(({ word }, { state, emit, fail }) => {
      state.all.push(word); state.last = word; emit([state.all.length]);
      if (word === 'throw') throw new Error('thrown'); if (word === 'fail') fail(); if (word === 'odd') state.last = () => {};
    }), { state: { all: () => [], last: () => null } })`, 'const HANDLER = (run) => async (t, ctx) => { await null; run(t, ctx); };'),
    { grouping: [], values: { '[]': { all: ['old'] } } },
  );
  const frames = await host.handle(['throw'], ['fail'], ['odd'], ['right']);
  assert.deepEqual(values(frames), [2]);
  assert.deepEqual(puts(frames), [['all', [], ['old', 'right']], ['last', [], 'right']]);
  assert.deepEqual(frames.flatMap(({ fails = [] }) => fails), [1, 2, 3]);
});

test('what a handler emits while others write is sent with its ack', async (t) => {
  const host = await StateHost.start(
    t,
    boltSource(`bolt(['x'], async (t, { state, emit, log }) => {
      emit([1]); log.info('between'); await new Promise(setImmediate); emit([2]); state.n = t.word;
    }, { state: { n: () => 0 } })`),
  );
  const [frame] = await host.handle(['a']);
  assert.deepEqual(frame, { emits: [[1, [1]], [1, [2]]], puts: [['n', ['a'], 'a']], acks: [1] });
});

test('keys', async (t) => {
  const source = boltSource("bolt(['x'], (t, { state, key, emit }) => { state.n = 1; emit([key]); }, { state: { n: () => 0 } })");
  const cases = [
    [['word'], ['["a"]', 1, 1.5, true, null, ['a'], '[1]'], ['["[\\"a\\"]"]', '[1]', '[1.5]', '[true]', '[null]', '[["a"]]', '["[1]"]']],
    [['n', 'word'], ['a'], ['[7,"a"]']],
    [[], ['a', 'b'], ['[]']],
  ];
  for (const [grouping, words, keys] of cases) {
    const host = await StateHost.start(t, source, { grouping });
    const frames = await host.handle(...words.map((word) => [word, 7]));
    assert.deepEqual(host.asked.flat().map((key) => JSON.stringify(key)), keys);
    assert.deepEqual(values(frames), words.map((word) => (grouping.length === 1 ? word : grouping.length === 0 ? [] : [7, word])));
  }
  const host = await StateHost.start(t, source);
  const equal = '[-1.5e21],[-1500000000000000000000],[1.0],[1],[{"a":1,"b":[]}],[{"b":[],"a":1.0}]';
  host.writeText(`{"first":1,"comp":"source","stream":"default","task":1,"batch":[${equal}]}\nend\n`);
  assert.deepEqual(await host.frames.next(), '{"command":"get","keys":[[-1500000000000000000000],[1],[{"a":1,"b":[]}]]}');
});

test('the question for values is no work that would be lost with the process', async (t) => {
  const host = await StateHost.start(t, boltSource(TOTAL), { features: ['batch', 'state', 'end'] });
  await host.handle(...Array.from({ length: 5000 }, (_, i) => [`key ${i}`]));
  assert.ok(host.messages.every(({ command }) => command !== 'background'));
});

test('the keys that were used last are kept', async (t) => {
  const host = await StateHost.start(t, boltSource(TOTAL), { conf: { 'gstorm.state.cache': 2 } });
  const asked = async (...words) => {
    host.asked = [];
    await host.handle(...words.map((word) => [word]));
    return host.asked.flat(2).join('');
  };
  assert.deepEqual([await asked('a'), await asked('b'), await asked('a'), await asked('c')], ['a', 'b', '', 'c']);
  assert.deepEqual([await asked('a'), await asked('b'), await asked('d', 'e', 'f', 'd'), await asked('d', 'f')], ['', 'b', 'def', '']);
  assert.deepEqual(host.values['["d"]'], { n: 3 });
});

test('keys that were not used between two evictions are asked for again', async (t) => {
  const host = await StateHost.start(t, boltSource(TOTAL));
  await host.handle(['rare'], ['often']);
  for (let i = 0; i < 2; i++) {
    host.write({ command: 'evict' });
    await host.handle(['often']);
  }
  await host.handle(['rare']);
  assert.deepEqual(host.asked, [[['rare'], ['often']], [['rare']]]);
  assert.deepEqual(host.values, { '["rare"]': { n: 2 }, '["often"]': { n: 3 } });
});

test('an empty host is asked again only after a key was dropped', async (t) => {
  const host = await StateHost.start(t, boltSource(TOTAL));
  host.reportsEmpty = true;
  await host.handle(['rare']);
  for (let i = 0; i < 2; i++) {
    await host.handle(['often']);
    host.write({ command: 'evict' });
  }
  await host.handle(['rare']);
  assert.deepEqual(host.asked, [[['rare']], [['rare']]]);
  assert.deepEqual(host.values, { '["rare"]': { n: 2 }, '["often"]': { n: 2 } });
});

test('a value with ttl ends in the process, too', async (t) => {
  const host = await StateHost.start(
    t,
    boltSource(`bolt(['x'], (t, { state, emit }) => { emit([state.n, state.forever]); now += t.word; }, {
      state: { n: { ttl: 2, make: () => 0 }, forever: () => 0 } })`, 'let now = 1e12; Date.now = () => now;'),
    { grouping: [], outputs: { default: ['x', 'y'] }, values: { '[]': { n: 7, forever: 7 } } },
  );
  assert.deepEqual((await host.handle([1999], [2], [0])).flatMap(({ emits }) => emits.map(([, row]) => row)), [[7, 7], [7, 7], [0, 7]]);
});

test('a value that JSON changes is an error that names state, key and value', async (t) => {
  const host = await StateHost.start(
    t,
    boltSource('bolt([], (t, { state }) => { state.v = eval(t.word); }, { state: { v: () => null } })'),
    { grouping: [] },
  );
  const cases = [
    ['new Date(8e15)', /^state v of key \[\]: \+255479-.* would come back as "/],
    ['({ a: [new Map()] })', /^state v of key \[\]: { a: \[ Map\(0\) {} \] } would come back as {"a":\[{}\]}/],
    ['new (class Cart { items = 1 })()', /Cart { items: 1 } would come back as {"items":1}/],
    ['({ a: NaN })', /^state v of key \[\]: v.a is NaN/],
    ['({ __b64: "eA==" })', /would come back/],
  ];
  for (const [source, message] of cases) {
    await host.handle([source]);
    assert.match(host.errors.pop(), message);
  }
  await host.handle(["({ a: undefined, b: [null, 1.5, 'c', true], c: 2n ** 70n, d: Buffer.from([1]), 3: {} })"]);
  assert.deepEqual(host.errors, []);
});

test('state can be used only while its tuple is handled', async (t) => {
  const host = await StateHost.start(
    t,
    boltSource(`bolt({ state: { n: () => 0 }, tick: [1, ({ state }) => {}],
      process(t, ctx) { kept ??= ctx; if (t.word === 'late') kept.state.n; if (t.word === 'typo') ctx.state.m = 1; if (t.word === 'read') ctx.state.N; } })`, 'let kept;'),
  );
  await host.handle(['a'], ['late'], ['typo'], ['read']);
  host.tick();
  await host.until(() => host.errors.length === 4);
  const [late, typo, read, ticked] = host.errors;
  assert.match(late, /^the handler of the tuple has ended, so its state can not be used any more/);
  assert.match(typo, /^the bolt has no state m, did you mean n\? \(declared: n\)/);
  assert.match(read, /^the bolt has no state N, did you mean n\? \(declared: n\)/);
  assert.match(ticked, /^state belongs to a key, so it can be used only where a tuple is handled/);
});

test('a bolt says in its configuration which states it has', async (t) => {
  const describing = await Describing.of(
    t,
    boltSource("bolt({ state: { items: () => [], seen: { ttl: 7200, make: () => 0 }, last: { ttl: 1.5 } }, process() {} })"),
  );
  assert.deepEqual(describing.component('b').config, { 'gstorm.state': { items: {}, seen: { ttl: 7200 }, last: { ttl: 1.5 } } });
  const helper = await Describing.of(t, boltSource('bolt({ state: new Map(), process() { this.state.set(1, 2); } })'));
  assert.deepEqual(helper.component('b').config, {});
});

test('what does not go together is found when the file is loaded', async (t) => {
  const state = 'state: { n: () => 0 }';
  const cases = {
    [`bolt([], (t) => {}, { ${state}, manual: true })`]: 'a bolt with state acks each tuple when its handler has returned: leave out manual',
    [`batchBolt({ every: 1, key: 'n', ${state} }, (key, tuples) => {})`]:
      'a batchBolt with state gets the tuples of one key of its grouping in each batch: leave out key',
    [`windowBolt({ length: 1, ${state} }, () => {})`]: 'a windowBolt can not have state: let it emit to a bolt that has',
    'bolt([], (t) => {}, { state: { n: () => 0, m: 0 } })':
      'state m has to be a function that returns the value of a new key, or { ttl: seconds, make: function }',
    'bolt([], (t) => {}, { state: { n: { ttl: -1 } } })': 'the ttl of state n has to be a number of seconds, it is -1',
    'bolt([], (t) => {}, { state: { n: { ttl: 1, mak: () => 0 } } })': 'unknown option mak of state n, did you mean make?',
  };
  for (const [bolt, message] of Object.entries(cases))
    assert.equal(await Describing.problem(t, boltSource(bolt)), `topology.mjs:3: error: ${message}`);
  const half = await Describing.of(t, spoutSource('spout({ next() {}, position() {} })'));
  const message = 'the spout has one of position and seek: to resume where an earlier process was, it needs both';
  assert.deepEqual(half.topology.problems, [{ severity: 'warning', message, at: { file: 'topology.mjs', line: 3 } }]);
});

test('a host that keeps no state is an error', async (t) => {
  const host = await StateHost.start(t, boltSource(TOTAL), { features: ['batch'] });
  assert.equal(await host.status(), 1);
  assert.match(host.messages.at(-1).msg, /the bolt has state, which only gstorm keeps/);
});

const COUNTER = 'let at = 0; const places = { position: () => at, seek: (place) => { at = place; } };';
const positioned = (t, source, head = COUNTER) => StateHost.start(t, spoutSource(source, head), { features: ['finished', 'batch', 'position'] });

test('each frame with emits has the position behind them', async (t) => {
  const forms = {
    next: "spout({ outputs: ['x'], ...places, next({ emit, log }) { at++; log.info('x'); emit(['x'.repeat(at === 2 ? 40000 : 10)]); emit([at]); } })",
    'async next': "spout({ outputs: ['x'], ...places, async next({ emit }) { at++; await null; emit(['a']); await null; emit([at]); } })",
    generator: "spout({ outputs: ['x'], ...places, *stream() { for (;;) { at++; yield [at]; } } })",
    'async generator': "spout({ outputs: ['x'], ...places, async *stream() { for (;;) { at++; await null; yield [at]; } } })",
    class: `spout(['x'], class { at = 0; position() { return this.at; } seek(place) { this.at = place; } next({ emit }) { emit([++this.at]); } })`,
  };
  for (const [form, source] of Object.entries(forms)) {
    const host = await positioned(t, source);
    await host.command('seek', undefined, { position: 100 });
    await host.command('activate');
    let last = 100;
    for (let i = 0; i < 5; i++)
      for (const { emits, position } of await host.ask(4)) {
        assert.equal(emits.at(-1)[1][0], position, form);
        assert.ok(position > last && position <= last + emits.length, form);
        last = position;
      }
    assert.ok(last >= 105, form);
  }
});

test('what is emitted between two commands is sent with the position, too', async (t) => {
  const host = await positioned(t, "spout({ outputs: ['x'], ...places, activate({ emit }) { setTimeout(() => { at = 3; emit([3]); }, 1); }, next() {} })");
  await host.command('activate');
  assert.equal((await host.read()).position, 3);
});

test('a spout that can not say where it is reports that, and one that can not go back ends', async (t) => {
  const host = await positioned(t, "spout({ outputs: ['x'], position() {}, seek() { throw new Error('lost'); }, next({ emit }) { emit([1]); } })");
  const [frame] = await host.ask(1);
  assert.deepEqual(frame, { emits: [[null, [1]]] });
  assert.match(host.errors[0], /position\(\) has returned undefined/);
  host.write({ command: 'seek', id: '', position: 1 });
  assert.equal(await host.status(), 1);
  const late = await positioned(t, "spout(['x'], () => ({ ...places, next() {} }))");
  assert.equal(await late.status(), 1);
  assert.match(late.messages.at(-1).msg, /position and seek have to be methods of the object or class/);
});

const values = (frames) => frames.flatMap(({ emits = [] }) => emits.map(([, [value]]) => value));
const puts = (frames) => frames.flatMap(({ puts: list = [] }) => list);
