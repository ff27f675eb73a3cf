// The components of matrix.py in JavaScript.
import { appendFileSync, readFileSync } from 'node:fs';
import { bolt, spout } from 'gstorm';

const types = JSON.parse(readFileSync('types.json', 'utf8'));
const fields = Object.keys(types);
const natives = {
  n: BigInt, f: Number, b: (text) => Buffer.from(text, 'hex'), ok: (text) => text === 'true', list: JSON.parse,
  t: (text) => (/\.\d{4}/.test(text) ? text : new Date(text)), // a Date has only milliseconds
};
const texts = {
  d: (digits) => digits.toString(), f: (x) => (Object.is(x, -0) ? '-0' : `${x}`), s: (text) => Buffer.from(text).toString('hex'),
  b: (bytes) => bytes.toString('hex'), t: (at) => at.toISOString(),
};

function write(row) {
  const lines = fields.map((field, i) => (row[i] === null ? '' : `${row[0]} ${field} ${(texts[field] ?? String)(row[i])}\n`));
  appendFileSync(`${process.env.OUT}/JavaScript.txt`, lines.join(''));
}

export const values = spout(types, function* () {
  for (const [id, field, text] of JSON.parse(readFileSync('values.json', 'utf8'))) {
    yield [id, ...fields.slice(1).map((name) => (name === field ? (natives[name] ?? String)(text) : null))];
  }
});

export const show = bolt([], (t) => write(fields.map((field) => t[field])));

export const keep = bolt({
  state: { kept: { make: () => null } },
  process(t, { state }) {
    if (state.kept) write(state.kept);
    else state.kept = fields.map((field) => t[field]);
  },
});
