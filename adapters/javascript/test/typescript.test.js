'use strict';

const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const path = require('node:path');
const { test } = require('node:test');
const { Describing } = require('./support/describing');
const { Folder } = require('./support/folder');

const TYPES = 'interface Named {\n  name: string;\n}\n';
const BUILD = "topology(name as string, (t: any) => {\n  t.spout('s', spout({ next(): void {} }));\n});\n";

const SETUP = path.join(__dirname, '../../../scripts/setup-libraries');
const AMARO = path.join(execFileSync(SETUP, ['amaro'], { encoding: 'utf8' }).trim(), 'amaro/node_modules/amaro');

async function describe(t, files) {
  const folder = new Folder(t);
  folder.write('node_modules/amaro/index.js', `module.exports = require(${JSON.stringify(AMARO)});`);
  for (const [name, source] of Object.entries(files)) folder.write(name, source);
  return Describing.start(t, folder, Object.keys(files)[0]);
}

for (const [kind, files] of Object.entries({
  'a module': {
    't.ts': `import { spout, topology, type Flow } from 'gstorm';\nimport { name } from './name.mts';\n${TYPES}export default ${BUILD}`,
    'name.mts': "export const name: string = 'typed';",
  },
  CommonJS: {
    't.ts': `const { spout, topology } = require('gstorm');\nconst { name } = require('./name.cts');\n${TYPES}module.exports = ${BUILD}`,
    'name.cts': "exports.name = 'typed' satisfies string;",
  },
})) {
  test(`TypeScript runs as ${kind}, and declarations keep their lines`, async (t) => {
    const described = await describe(t, files);
    assert.deepEqual([described.topology?.name, described.component('s')?.at], ['typed', { file: 't.ts', line: 7 }]);
    assert.equal(await described.status(), 0);
    assert.equal(described.stderr(), '');
  });
}

for (const [line, message] of [
  ['const named: Named = JSON.parse("null").name;', /^TypeError: Cannot read properties of null/],
  ['const named: = 1;', /^syntax error: /],
  ['enum Kind { A }', /^syntax error: TypeScript enum is not supported/],
]) {
  test(`an error in an imported TypeScript file has its line: ${line}`, async (t) => {
    const { problems } = await describe(t, { 't.mts': "import './other.ts';", 'other.ts': `${TYPES}${line}\nexport {};` });
    assert.match(problems[0].message, message);
    assert.deepEqual(problems[0].at, { file: 'other.ts', line: 4 });
  });
}

test('the report of an early amaro gives the message, the line and the fix', { skip: Boolean(process.features.typescript) }, async (t) => {
  const report = '  x TypeScript enum is not supported in strip-only mode\n   ,-[1:1]\n 1 | //\n 2 | enum K {A}\n   : ^^^^^^^^^^\n   `----\n';
  const folder = new Folder(t);
  folder.write('node_modules/amaro/index.js', `exports.transformSync = () => { throw ${JSON.stringify(report)}; };`);
  folder.write('t.mts', '//\nenum K {A}');
  const [{ message, hint, at }] = (await Describing.start(t, folder, 't.mts')).problems;
  assert.deepEqual([message, at.line], ['syntax error: TypeScript enum is not supported in strip-only mode', 2]);
  assert.match(hint, /as const/);
});

test('without amaro, the error says how to install it', { skip: Boolean(process.features.typescript) }, async (t) => {
  const folder = new Folder(t);
  folder.write('t.mts', `${TYPES}export {};`);
  const { problems } = await Describing.start(t, folder, 't.mts');
  assert.match(problems[0].message, /run "npm install amaro"/);
});
