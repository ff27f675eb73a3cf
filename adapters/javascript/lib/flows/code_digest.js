'use strict';

const fs = require('node:fs');

// gstorm notices an edit of a step over a table by a digest. A function does not show its closure, so its constants are found in the file.

/** Matches the line that declares a variable with a literal. */
const LITERAL = /^[ \t]*(?:export )?(?:const|let) (\w+)(?::[^=\n]+)? = ((?:[-\d'"`[{]|true|false|new (?:Decimal|Set|Map)\().*)/gm;

/** @type {Map<string, RegExpMatchArray[]>} */
const literals = new Map();

/**
 * Returns the matches of LITERAL in a file; none if it can't be read.
 * @param {string} file
 */
function literalsIn(file) {
  if (!literals.has(file)) literals.set(file, fs.existsSync(file) ? [...fs.readFileSync(file, 'utf8').matchAll(LITERAL)] : []);
  return literals.get(file) ?? [];
}

/**
 * Returns a digest of a function's source text without whitespace and lines of comments, and of the literals that it names.
 * @param {Function} call
 * @param {string} [file] that of its step
 */
function digestOf(call, file) {
  const text = String(call).replace(/^\s*\/\/.*/gm, '');
  const names = new Set(text.match(/(?<![.\w])\w+/g));
  const values = (file ? literalsIn(file) : []).filter(([, name]) => names.has(name)).map(([, , value]) => value);
  let hash = 0;
  for (const character of (text + values.join()).replace(/\s/g, '')) hash = (Math.imul(hash, 31) + character.charCodeAt(0)) >>> 0;
  return hash.toString(16);
}

module.exports = { digestOf };
