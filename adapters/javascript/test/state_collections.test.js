'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { inspect } = require('node:util');
const { listState, mapState, setState } = require('../lib');
const { Slot } = require('../lib/protocol/slot');
const { CollectionSlot } = require('../lib/stateful/collection_slot');
const { StateChanges } = require('../lib/stateful/state_changes');
const { parse } = require('../lib/stateful/states');
const { boltSource } = require('./support/host');
const { StateHost } = require('./support/state_host');

/** One key of a bolt with the state s, and what a host has of it: for a map, pairs. */
class Key {
  changes = new StateChanges();
  puts = [];

  constructor(declaration, stored, more = {}) {
    [this.state] = parse({ s: declaration });
    Object.assign(this, { stored, more });
    this.restart();
  }

  get s() {
    return this.changes.read(this.slot);
  }

  set s(value) {
    this.changes.write(this.slot, value);
  }

  restart() {
    const [entry, s] = [{ key: '["k"]' }, structuredClone(this.stored)];
    const values = { ...(s && { s }), ...this.more };
    this.slot = this.state.collection ? new CollectionSlot(this.state, entry, values) : new Slot(this.state, entry, s);
  }

  ack() {
    this.changes.check();
    this.changes.keep({
      put: ({ json }) => {
        const value = JSON.parse(json)[2];
        this.puts.push(structuredClone(value));
        if (this.state.collection) value.forEach((edit) => this.apply(edit));
        else this.stored = value;
      },
    });
  }

  apply(edit) {
    const kind = this.state.collection;
    if (edit.length === 0) return void (this.stored = []);
    if (kind === 'list') return void this.stored.splice(...edit);
    const all = new Map(kind === 'map' ? this.stored : this.stored.map((member) => [member, true]));
    if (edit.length === 1) all.delete(edit[0]);
    else all.set(...edit);
    this.stored = kind === 'map' ? [...all] : [...all.keys()];
  }
}

const KEYED = ['c.delete(k)', 'c.has(k)', 'i === 0 && c.clear()', '[c.size, ...c.keys(), ...c.values(), ...c.entries()]', 'c.forEach((_, x) => x === k && c.delete(x))'];

// c is the collection, v a value, k a key, and i and j are indexes.
const KINDS = [
  [listState, Array, [
    'c.push(v)', 'c.push(1, v, null)', 'c.unshift(v, 2)', 'c.pop()', 'c.shift()', 'c.splice(i, j)', 'c.splice(i, j % 2, v, 3)', 'c.splice(i + 12)',
    'c[i]', 'c.at(i)', 'i >= 0 && i <= c.length && (c[i] = v)', 'c.slice(i, j)', 'c.length = Math.min(c.length, j + 12)', 'c.at(i)?.push?.(j)',
    'void c.pop()?.push?.(Symbol())', 'void c.reverse()', 'void c.sort()', 'c.map((x) => [x])', '[0].concat(c)', 'c.indexOf(v) + c.join()',
    'c.forEach((x) => x?.push?.(1))', '[Object.keys(c), JSON.stringify(c), i in c]', 'i === 0 && (c.length = 0)',
  ]],
  [mapState, Map, [...KEYED, 'void c.set(k, v)', 'void c.set(k, v)', 'void c.set(`${i}`, v)', 'c.get(k)', 'c.get(k)?.push?.(j)']],
  [setState, Set, [...KEYED, 'void c.add(k)', 'void c.add(i)', 'c.delete(j)']],
];

for (const [declare, Plain, sources] of KINDS) {
  test(`${declare.name} behaves like ${Plain.name}`, () => {
    const operations = sources.map((source) => new Function('c', '{ v, k, i, j }', `return ${source}`));
    const copy = (entries) => (Plain === Array ? structuredClone(entries) : new Plain(structuredClone(entries)));
    for (let seed = 1; seed <= 10; seed++) {
      let last = seed;
      const random = (n) => (last = (last * 48271) % 2147483647) % n;
      const pick = (all) => all[random(all.length)];
      const key = new Key(declare());
      let kept = [];
      for (let call = 0; call < 300; call++) {
        const model = copy(kept);
        for (let n = random(5); n >= 0; n--) {
          const operation = pick(operations);
          const names = { v: pick([1, 2.5, 'é', null, [], [[3]], { a: 1 }]), k: pick(['a', 'b', '7', '"', '__proto__']), i: random(13) - 6, j: random(9) - 3 };
          assert.deepEqual(operation(key.s, structuredClone(names)), operation(model, structuredClone(names)), `seed ${seed}: ${operation}`);
        }
        if (random(4) === 0) {
          key.changes.undo();
        } else {
          key.ack();
          kept = [...model];
        }
        if (random(10) === 0) key.restart();
        assert.deepEqual([key.stored ?? [], [...key.s]], [kept, kept], `seed ${seed}, call ${call}`);
        key.changes.undo();
      }
    }
  });
}

test('the frames have all edits in their order, and none of a failed tuple', async (t) => {
  const source = `bolt(['x'], ({ n }, { state, emit, fail }) => {
    state.all.push(n); emit([state.all]); state.all.push(0); state.all.pop(); if (n < 0) fail();
  }, { state: { all: { collection: 'list' } } })`;
  const host = await StateHost.start(t, boltSource(source), { values: { '["a"]': { all: [9] } } });
  const frames = await host.handle(['a', 1], ['a', -1], ['a', 2]);
  frames.push(...(await host.handle(['a', 3])));
  assert.deepEqual(frames.flatMap(({ emits = [] }) => emits.map(([, [all]]) => all)), [[9, 1], [9, 1, 2], [9, 1, 2, 3]]);
  const edits = frames.flatMap(({ puts = [] }) => puts.flatMap(([, , each]) => each));
  assert.deepEqual(edits, [1, 2, 3].flatMap((n) => [[n, 0, n], [n + 1, 0, 0], [n + 1, 1]]));
});

test('only changed entries are sent, and an assignment replaces all', () => {
  const key = new Key(mapState(), [['a', [1]], ['b', [2]]]);
  assert.equal(inspect(key.s), "Map(2) { 'a' => [ 1 ], 'b' => [ 2 ] }");
  key.s.get('b').push(3);
  key.ack();
  key.s = { c: key.s.get('a') };
  key.ack();
  key.s = null;
  key.ack();
  assert.deepEqual(key.puts, [[['b', [2, 3]]], [[], ['c', [1]]], [[]]]);
});

test('a collection expires when the host says', () => {
  for (const [millis, want] of [[-1, ['new']], [3_600_000, ['old', 'new']]]) {
    const key = new Key(listState({ ttl: 3600 }), ['old'], { 'gstorm.expires.s': Date.now() + millis });
    key.s.push('new');
    assert.equal(inspect(key.s), inspect(want));
    key.ack();
    assert.deepEqual(key.stored, want);
  }
});

class Counter {
  constructor(n = 0) {
    this.n = n;
  }

  toState() {
    return this.n;
  }

  static fromState(n) {
    if (n < 0) throw new RangeError('negative');
    return new Counter(n);
  }
}

test('a class can declare its conversion', () => {
  const [one, many] = [new Key({ of: Counter, make: () => new Counter() }), new Key(listState({ of: Counter }), [5])];
  for (const [key, counter] of [[one, () => one.s], [many, () => many.s[0]]]) {
    for (const end of [() => key.ack(), () => key.changes.undo(), () => (key.ack(), key.restart()), () => key.ack()]) {
      counter().n += 1;
      end();
    }
  }
  assert.deepEqual([one.stored, many.stored], [3, [8]]);
});

test('what does not fit names state and key, also the next time', () => {
  for (const [declaration, stored, use, message] of [
    [mapState(), undefined, (key) => key.s.set(1, 2), "1 can't be in it: the keys of a map are strings"],
    [setState(), undefined, (key) => key.s.add(1.5), "1.5 can't be in it"],
    [listState(), undefined, (key) => key.s.push(NaN), 'is NaN'],
    [listState(), undefined, (key) => key.s.push(new Map()), 'would come back as'],
    [listState(), undefined, (key) => (key.s[1] = 1), 'no holes'],
    [listState(), [1], (key) => [key.s, key.ack()][0].push(2), 'is used after the handler'],
    [{ of: Counter }, undefined, (key) => (key.s = 1), '1 is no Counter'],
    [{ of: Counter }, -1, (key) => key.s, "-1 can't be read: RangeError: negative"],
  ]) {
    const key = new Key(declaration, stored);
    for (let i = 0; i < 2; i++) {
      assert.throws(() => [use(key), key.ack()], { message: new RegExp(`^state s of key \\["k"\\]: .*${message}`) });
      key.changes.undo();
    }
  }
});

test('a declaration that can not work is refused', () => {
  assert.throws(() => parse({ s: listState({ of: Date }) }), /state s: the option of takes a class with a method toState/);
  assert.throws(() => parse({ s: listState({ make: () => [1] }) }), /begins empty: leave out make/);
  assert.throws(() => parse({ s: { collection: 'queue' } }), /has to be list, map or set/);
});
