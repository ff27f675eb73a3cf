'use strict';

const fs = require('node:fs');
const { fileURLToPath } = require('node:url');
const position = require('./position');

// The text after a property that may be missing: a default, ??, ||, &&, ?:, or a comparison with undefined or null.
const EXPECTED = /^\s*(?:=(?![=>])|\?\?|\|\||&&|\?(?!\.)|[!=]==?\s*(?:undefined|null|void)\b)/;
// The text before such a property, up to the name of the tuple.
const ASKED = /(?:!|\btypeof\s+|\b(?:if|while)\s*\(|&&|\|\||\b(?:undefined|null|void 0)\s*[!=]==?)\s*[\w$]+\??\.?$/;
// The text at the position that V8 gives for the access: t.n, t?.n, t['n'], { n }.
const NAME = /^(?:\?\.|\.)?(?:\[\s*)?(['"`]?)([\w$]+)\1(?:\s*\])?/;
// The text before that position for { n: other }.
const RENAMED = /([\w$]+)['"]?\s*:\s*$/;

/** @type {Map<string, string[] | undefined>} */
const sources = new Map(); // the lines of each file; undefined if it can't be read
/** @type {Map<string, boolean>} */
const places = new Map(); // the results of isNamed

/**
 * Reports whether reading a missing property is a mistake of the code that does it now. It is one if the user's own code names the property
 * and does not handle its absence, as `const { n = 1 } = t`, `t.n ?? 1`, `if (t.n)` and `t.n === undefined` do.
 * @param {string} name
 * @param {Function} trap the function that the access has called
 */
function isMistake(name, trap) {
  const site = callSite(trap);
  const file = site?.getFileName();
  if (!site || !file || !position.isForeign(file) || file.includes('/node_modules/')) return false;
  const [line, column] = [site.getLineNumber() ?? 0, site.getColumnNumber() ?? 0];
  const place = `${file}:${line}:${column}`;
  let mistake = places.get(place);
  if (mistake === undefined) places.set(place, (mistake = isNamed(name, file, line, column)));
  return mistake;
}

/**
 * Returns the place from which trap was called.
 * @param {Function} trap
 * @returns {NodeJS.CallSite | undefined}
 */
function callSite(trap) {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.stackTraceLimit = 1;
  Error.prepareStackTrace = (_, sites) => sites;
  const holder = { stack: /** @type {NodeJS.CallSite[]} */ ([]) };
  Error.captureStackTrace(holder, trap);
  const [site] = holder.stack;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return site;
}

/**
 * Reports whether the code at a place names the property and relies on it.
 * @param {string} name
 * @param {string} file
 * @param {number} line
 * @param {number} column of the property or of its dot
 */
function isNamed(name, file, line, column) {
  const lines = linesOf(file);
  if (lines?.[line - 1] === undefined) return false; // the source is not known
  const before = lines[line - 1].slice(0, column - 1);
  const rest = [lines[line - 1].slice(column - 1), ...lines.slice(line, line + 2)].join('\n'); // a long expression can span several lines
  const found = NAME.exec(rest);
  if (found === null || ![found[2], RENAMED.exec(before)?.[1]].includes(name)) return false;
  return !EXPECTED.test(rest.slice(found[0].length)) && !ASKED.test(before);
}

/** @param {string} file */
function linesOf(file) {
  if (!sources.has(file)) {
    let text;
    try {
      text = fs.readFileSync(file.startsWith('file://') ? fileURLToPath(file) : file, 'utf8').split('\n');
    } catch {
      // generated code has no file
    }
    sources.set(file, text);
  }
  return sources.get(file);
}

module.exports = { isMistake };
