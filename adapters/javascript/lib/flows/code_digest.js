'use strict';

const fs = require('node:fs');
const path = require('node:path');

// gstorm notices an edit of a step over a table by a digest. A function does not show its closure, so what it names is found in the files.

/** Matches the line that declares a variable with a literal. */
const LITERAL = /^[ \t]*(?:export )?(?:const|let) (?<name>\w+)(?::[^=\n]+)? = (?<text>(?:[-\d'"`[{]|true|false|new (?:Decimal|Set|Map)\().*)/gm;

/** Matches a function or a variable at the top level, with its further lines. */
const DECLARATION = /^(?:export )?(?:(?:async )?function|const(?= \w+ = (?:async )?(?:[([{]|\w+ =>))) (?<name>\w+)(?<text>.*(?:\n[ \t)\]}].*|\n(?=\n))*)/gm;

const RELATIVE_IMPORT = /(?:from |require\()['"](\.\.?\/[^'"]+)/g;
const CLOCK = /\bDate\.now\(|\bnew Date\(\)/;

/** @type {Map<string, Record<string, string>[]>} */
const declarations = new Map();

/** @param {string} file */
const read = (file) => (fs.statSync(file, { throwIfNoEntry: false })?.isFile() ? fs.readFileSync(file, 'utf8') : '');

/**
 * Returns the name and the text of the declarations in a file, and in those of the project that it imports.
 * @param {string} file
 */
function declarationsFor(file) {
  if (!declarations.has(file)) {
    const own = read(file);
    const imported = [...own.matchAll(RELATIVE_IMPORT)].map(([, name]) => path.resolve(path.dirname(file), name));
    const texts = [own, ...imported.map((name) => read(name) || read(name.replace(/(\.js)?$/, '.ts')) || read(`${name}.js`))];
    declarations.set(file, texts.flatMap((text) => [...text.matchAll(LITERAL), ...text.matchAll(DECLARATION)].map((match) => match.groups ?? {})));
  }
  return declarations.get(file) ?? [];
}

/**
 * Returns the keys code and reads_clock of a step. The digest is of a function's source text without whitespace and lines of comments, and of the
 * literals and functions that it names.
 * @param {Function} call
 * @param {string} [file] that of its step
 */
function describeCode(call, file) {
  const texts = new Set([String(call)]);
  for (const text of texts) {
    const names = new Set(text.match(/(?<![.\w])\w+/g));
    for (const declared of file ? declarationsFor(file) : []) if (names.has(declared.name)) texts.add(declared.text);
  }
  const code = [...texts].join('\n').replace(/^\s*\/\/.*/gm, '');
  let hash = 0;
  for (const character of code.replace(/\s/g, '')) hash = (Math.imul(hash, 31) + character.charCodeAt(0)) >>> 0;
  return { code: hash.toString(16), reads_clock: CLOCK.test(code) || undefined };
}

module.exports = { describeCode };
