'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const util = require('node:util');
const { TupleMaker } = require('../lib/runtime/tuple_maker');

const maker = new TupleMaker({ 'source->stream->fields': { a: { default: ['word', 'n'], odd: ODD() } } });
const make = (tuple, stream = 'default', comp = 'a') => maker.make('7', tuple, { comp, stream, task: 3 });

/** Names of fields that tuples and objects have other uses for. */
function ODD() {
  return ['id', 'stream', 'values', 'fields', 'get', 'constructor', 'toJSON', '__proto__', '0'];
}

test('values stand under the names of their fields and under their positions', () => {
  const tuple = make(['a', 1]);
  const { word, n, 0: first } = tuple;
  assert.deepEqual([word, n, first, tuple[1], tuple.get('n'), ...tuple], ['a', 1, 'a', 1, 1, 'a', 1]);
  assert.deepEqual(
    [tuple.fields, tuple.values, tuple.id, tuple.component, tuple.stream, tuple.task],
    [['word', 'n'], ['a', 1], '7', 'a', 'default', 3],
  );
  assert.equal(JSON.stringify(tuple), '{"word":"a","n":1}');
  assert.equal(util.inspect(tuple), "Tuple a/default { word: 'a', n: 1 }");
});

test('a field that is not there is an error for who insists on it', () => {
  assert.throws(() => make(['a', 1]).wrod, { name: 'RangeError' });
  assert.throws(() => make(['a', 1]).get('wrod'), {
    name: 'RangeError',
    message: 'the tuple has no field wrod, did you mean word? (from a, stream default: word, n)',
  });
});

test('fields may have any name', () => {
  const tuple = make(
    ODD().map((_, i) => i),
    'odd',
  );
  assert.deepEqual(
    ODD()
      .slice(0, -1)
      .map((field) => tuple[field]),
    [0, 1, 2, 3, 4, 5, 6, 7],
  );
  assert.equal(util.inspect(tuple).startsWith('Tuple a/odd {'), true);
});

test('of an unknown source there are positions only', () => {
  const tuple = make([1, 2], 'default', 'stranger');
  assert.deepEqual([[...tuple], tuple[1], tuple.values, tuple.fields], [[1, 2], 2, [1, 2], []]);
  assert.equal(util.inspect(tuple), 'Tuple stranger/default [ 1, 2 ]');
});

const none = (code) => assert.equal(code(), undefined, String(code));

test('a name that no tuple of the bolt has is an error, with the nearest one', () => {
  const t = make(['a', 1]);
  for (const code of [
    () => t.wrod,
    () => t?.wrod,
    () => t['wrod'],
    () => t.wrod.length,
    () => [t.wrod],
    () => {
      const { n, wrod } = t;
      return [n, wrod];
    },
    () => (({ wrod: word }) => word)(t),
  ])
    assert.throws(code, /^RangeError: the tuple has no field wrod, did you mean word\? \(from a, stream default: word, n\)$/, String(code));
});

test('code that counts with a missing field gets undefined', async () => {
  const t = make(['a', 1]);
  const { more = 2, 'even more': most = 3, other: renamed = 4 } = t;
  assert.deepEqual([more, most, renamed], [2, 3, 4]);
  assert.deepEqual([t.more ?? 5, t.more || 6, t.more ? 1 : 7, t.more === undefined, t.more == null, typeof t.more], [5, 6, 7, true, true, 'undefined']);
  if (t.more) assert.fail();
  none(() => (undefined === t.more ? undefined : 1));
  none(() => (void 0===t.more?undefined:1)); // as minifiers write it
  assert.equal('more' in t, false);
  none(() => (!t.more && t.more !== undefined ? 1 : undefined));
  const name = 'more';
  none(() => t[name]);
  none(() => t[2]);
  none(() => make([1], 'odd').word); // others have it
  none(() => make([1], 'default', 'stranger').word);
});

test('a copy of a tuple has the fields and nothing else', () => {
  const t = make(['a', 1]);
  const { word, ...rest } = t;
  const keys = [];
  for (const key in t) keys.push(key);
  assert.deepEqual([word, rest, keys], ['a', { n: 1 }, ['word', 'n']]);
  for (const copy of [{ ...t }, Object.assign({}, t), structuredClone(t), Object.fromEntries(Object.entries(t))])
    assert.deepEqual(copy, { word: 'a', n: 1 });
  assert.deepEqual(Object.keys(make(ODD(), 'odd')).sort(), ODD().sort());
});

test('an assignment to a field or to the values is not lost', () => {
  const t = make(['a', 1]);
  t.values[1] = 2;
  t.word = 'b';
  assert.deepEqual([t[0], t.get('word'), [...t], t.values, t.toJSON()], ['b', 'b', ['b', 2], ['b', 2], { word: 'b', n: 2 }]);
});

test('tuples are good for all that looks for properties of its own', async () => {
  const t = make(['a', 1]);
  assert.equal(await t, t);
  assert.equal(await (async () => t)(), t);
  assert.equal(`${t}`, '[object Object]');
  assert.equal(util.format('%s %o', t, t).includes('word'), true);
  assert.deepEqual({ ...t }, { word: 'a', n: 1 });
  assert.equal(structuredClone(t.values).length, 2);
  assert.deepEqual(t, t);
  assert.equal(t.hasOwnProperty('word'), true);
  t.seen = true; // some keep notes on them
  assert.equal(t.seen, true);
  assert.deepEqual(Object.keys(t), ['word', 'n', 'seen']);
});
