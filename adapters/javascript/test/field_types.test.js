'use strict';

const assert = require('node:assert/strict');
const { test } = require('node:test');
const { Describing } = require('./support/describing');
const { Host, boltSource, tuples } = require('./support/host');
const { StateHost } = require('./support/state_host');
const outputs = require('../lib/describe/outputs');

// How fields get types, and which values a component receives, emits and stores.

const AT = '2026-10-25T02:30:00.123456+01:00';

const conf = (inputs, emitted = {}) => ({ 'gstorm.types': { inputs: { source: { default: inputs } }, outputs: { default: emitted } } });
const typed = (inputs, emitted) => ({ inputs: { source: Object.keys(inputs) }, conf: conf(inputs, emitted) });
const flow = (steps) => `import { builtin, topology } from 'gstorm';\nexport default topology('t', (t) => {\nt.stream('source', builtin('lines'))${steps};\n});\n`;
const warnings = (messages) => messages.filter(({ level }) => level === 3).map(({ msg }) => msg);

test('a schema declares fields in their order, for any stream', () => {
  const schema = { user: String, amount: 'numeric(10,2)', at: Date, id: BigInt, any: Object };
  const described = { fields: Object.keys(schema), types: { user: 'STRING', amount: 'numeric(10,2)', at: 'TIMESTAMP', id: 'BIGINT' } };
  assert.deepEqual(outputs.parse(schema), { default: described });
  assert.deepEqual(outputs.parse({ default: ['a'], late: schema, urgent: { fields: schema, direct: true } }), {
    default: { fields: ['a'] },
    late: described,
    urgent: { ...described, direct: true },
  });
  assert.deepEqual(outputs.parse({ day: 'DATE' }), { default: { fields: ['day'], types: { day: 'DATE' } } });
});

test('the option types of a built-in component takes a schema', () => {
  const options = (types) => require('../lib/builtin').builtin('csv', { types }).implementation.options;
  assert.deepEqual([options({ at: Date, n: 'int' }), options(true)], [{ types: { at: 'TIMESTAMP', n: 'int' } }, { types: true }]);
});

test('a name as the value is still a stream', () => {
  assert.deepEqual(outputs.parse({ days: 'date', links: 'URL', by: 'date(at)' }), { days: { fields: ['date'] }, links: { fields: ['URL'] }, by: { fields: ['date(at)'] } });
});

test('a bad schema has its line', async (t) => {
  assert.match(await Describing.problem(t, boltSource('bolt({ a: Map }, (t) => {})')), /^topology.mjs:3: error: field a can't have the type Map/);
  assert.match(await Describing.problem(t, boltSource("bolt({ a: Date, late: ['a'] }, (t) => {})")), /With several streams/);
  assert.match(await Describing.problem(t, flow('.persistentAggregate({ a: Date, b: Date }, () => {})')), /^topology.mjs:3: .*makes one field/);
});

test('steps declare types', async (t) => {
  const steps = ".map({ a: Number, b: 'decimal' }, () => {}).aggregate({ at: Date }, () => {}).aggregate({ day: 'DATE(max(at))' }).persistentAggregate({ n: BigInt }, () => {})";
  const { topology } = await Describing.of(t, flow(steps));
  assert.deepEqual(topology.steps.slice(1).map(({ fields, types }) => [fields, types]), [
    [['a', 'b'], { a: 'DOUBLE', b: 'decimal' }],
    [['at'], { at: 'TIMESTAMP' }],
    [['day'], undefined],
    [['n'], { n: 'BIGINT' }],
  ]);
});

test('a timestamp is a Date, and a BIGINT is a BigInt where the file says so', async (t) => {
  const source = boltSource("bolt({ x: String }, (t) => [[t.at.getTime(), typeof t.id, typeof t.n, typeof t[3]].join()])", 'bolt({ id: BigInt }, (t) => {});');
  const host = await Host.task(t, source, typed({ at: 'TIMESTAMP', id: 'BIGINT', n: 'BIGINT', amount: 'DECIMAL' }));
  assert.deepEqual(tuples(await host.handle([AT, 1, 2, '9.50'])), [[`${Date.parse(AT)},bigint,number,string`]]);
});

test('a Date that is passed on keeps its microseconds and offset, until it is changed', async (t) => {
  const host = await Host.task(t, boltSource('bolt({ x: Date }, (t, { emit }) => { emit([t.at]); t.at?.setUTCMilliseconds(5); emit([t.at]); })'), typed({ at: 'TIMESTAMP' }, { x: 'TIMESTAMP' }));
  assert.deepEqual(tuples(await host.handle([AT])), [[AT], ['2026-10-25T01:30:00.005Z']]);
  assert.deepEqual(tuples(await host.handle(['0001-01-01T00:00:00Z'])), [['0001-01-01T00:00:00Z'], ['0001-01-01T00:00:00.005Z']]);
  assert.deepEqual(tuples(await host.handle([null])), [[null], [null]]);
});

test('the rows of windows and writers are typed', async (t) => {
  const rows = { array: { row: [['user', 'ANY'], ['at', 'TIMESTAMP']] } };
  const window = "windowBolt({ outputs: ['x'], length: 60 }, (w, all, { emit }) => emit([all[0].at - w.start]))";
  const host = await Host.task(t, boltSource(window), typed({ window_start: 'TIMESTAMP', window_end: 'TIMESTAMP', tuples: rows }));
  assert.deepEqual(tuples(await host.handle(['2026-10-25T01:30:00Z', '2026-10-25T01:31:00Z', [{ user: 'a', at: AT }]])), [[123]]);
  const writer = await Host.task(t, boltSource('writer((all) => console.log(all[0].at instanceof Date))'), typed({ writer: 'ANY', number: 'ANY', tuples: rows }));
  await writer.handle(['w', 1, [{ user: 'a', at: AT }]]);
  await writer.finish();
  assert.equal(writer.stdout(), 'true\n');
});

test('batches can be keyed by a BigInt or a Date', async (t) => {
  const batch = "batchBolt({ outputs: { id: BigInt }, every: 1, maxSize: 2, key: ['id', 'at'] }, (key, all) => [all.length])";
  const host = await Host.task(t, boltSource(batch), typed({ id: 'BIGINT', at: 'TIMESTAMP' }));
  host.tuple([1, AT]);
  host.tuple([1, AT.replace('456', '457')]);
  await host.finish();
  assert.deepEqual(tuples(host.messages), [[1], [1]]);
});

test('a Date without a type warns once', async (t) => {
  const host = await Host.task(t, boltSource("bolt(['x'], (t) => [new Date(0)])"));
  assert.deepEqual(warnings([...(await host.handle(['a'])), ...(await host.handle(['a']))]), [
    'field x is a Date but has no type, so its receivers get a string. Declare the fields with a schema that has x: Date',
  ]);
});

test('the next step in the same process gets the converted value', async (t) => {
  for (const [type, cases] of [
    ['DECIMAL(4, 2)', { '"1.005"': "'1.01'", '-1.005': "'-1.01'", '2n': "'2.00'", '({ toJSON: () => "5e-1" })': "'0.50'", null: 'null', 100: null, '"x"': null }],
    ['DECIMAL', { '1e21': `'1${'0'.repeat(21)}'`, '1e-7': "'0.0000001'" }],
    ['BIGINT', { '"2"': '2', '2n ** 62n': '4611686018427387904n', '2n ** 63n': null, 2.5: null }],
    ['TIMESTAMP', { '"2026-03-02 10:00:00"': '2026-03-02T10:00:00.000Z', '"2026-02-30"': null }],
    ['INTERVAL', { '"1 hour 30 minutes"': "'PT5400S'", '"P1Y2DT0.5S"': "'P12MT172800.5S'", '"soon"': null }],
    ['DATE', { 20260302: "'2026-03-02'", 'new Date(0)': "'1970-01-01'", 'new Date(1)': null, '""': 'null' }],
    [{ array: 'DECIMAL' }, { '[1, null]': "[ '1', null ]", 1: null }],
  ]) {
    const plan = { last: 'source map v map x 1', steps: [{ source: 'source', emits: ['v'], types: { v: type } }, { source: 'map', emits: ['x'] }] };
    const source = `import { inspect } from 'node:util';${flow(".map({ v: 'T' }, (t) => eval(t.word)).map('x', (t) => inspect(t.v))")}`;
    const host = await Host.task(t, source, { env: { GSTORM_STEPS: JSON.stringify(plan) } });
    for (const [code, expected] of Object.entries(cases)) {
      const [answer] = await host.handle([code]);
      if (expected) assert.deepEqual(answer.tuple, [expected]);
      else assert.match(answer.msg, /field v has the value .* its type [A-Z]/);
    }
  }
});

test('keys are wire values, and state gives back Dates and BigInts after a restart', async (t) => {
  for (const concurrency of [1, 2]) {
    const source = boltSource(`bolt({ outputs: ['x'], concurrency: ${concurrency}, state: { v: () => null, n: () => 0n }, process({ word }, { state, emit }) {
      if (state.v) emit([[state.v.at, state.v.at instanceof Date, typeof state.n, state.v.other]]);
      state.v = { at: word, other: { __bigint: 'no' } };
      state.n += 1n;
    } })`);
    const options = { conf: conf({ word: 'TIMESTAMP' }), features: ['batch', 'state', 'order'] };
    const first = await StateHost.start(t, source, options);
    await first.handle([AT, 0]);
    assert.deepEqual(first.values, { [`["${AT}"]`]: { v: { at: { __timestamp: AT }, other: { __bigint: 'no' } }, n: { __bigint: '1' } } });
    const second = await StateHost.start(t, source, { ...options, values: first.values });
    const [{ emits }] = await second.handle([AT, 0]);
    assert.deepEqual(emits[0][1], [[AT, true, 'bigint', { __bigint: 'no' }]]);
  }
});

test('collections store Dates and BigInts', async (t) => {
  const zoned = { __timestamp: '2026-01-01T09:00:00+01:00[Europe/Berlin]' };
  const source = boltSource(`bolt([], (t, { state: { l, m, s } }) => {
    l.push(l[0], l[0].getTime());
    m.set('n', m.get('n') + 1n);
    s.add(5n).add(6n);
  }, { state: { l: { collection: 'list' }, m: { collection: 'map' }, s: { collection: 'set' } } })`);
  const host = await StateHost.start(t, source, { values: { '["k"]': { l: [zoned], m: [['n', { __bigint: '1' }]], s: [5] } } });
  await host.handle(['k', 0]);
  assert.deepEqual(host.values['["k"]'], { l: [[1, 0, zoned, Date.UTC(2026, 0, 1, 8)]], m: [['n', { __bigint: '2' }]], s: [[6, true]] });
});

test('a migration gets and returns BigInts', async (t) => {
  const source = boltSource('bolt([], (t) => {}, { state: { v: { version: 2, migrate: { 1: (old) => [old * 2n] } } } })');
  const host = await Host.task(t, source, { offer: { v: 1, features: ['migrate'] } });
  host.write({ command: 'migrate', state: 'v', from: 1, old: [{ __bigint: '2' }] });
  assert.deepEqual((await host.takeUntil('migrated')).at(-1).new, [[{ __bigint: '4' }]]);
});
