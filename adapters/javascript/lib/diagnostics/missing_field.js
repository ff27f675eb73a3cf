'use strict';

const fs = require('node:fs');
const { fileURLToPath } = require('node:url');
const position = require('./position');
const { nearMiss } = require('./spelling');
const { warnOnce } = require('./warn_once');

/** @import { Place } from './position' */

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
const places = new Map(); // the results of isMistake

/**
 * Reports whether reading a missing property is a mistake of the code that does it now. It is one if the user's own code names the property
 * and does not handle its absence, as `const { n = 1 } = t`, `t.n ?? 1`, `if (t.n)` and `t.n === undefined` do. Such code gets a
 * warning if the name is close to a field.
 * @param {string} name
 * @param {Function} trap the function that the access has called
 * @param {Set<string>} fields
 * @param {boolean} [areFixed] no tuple can have other fields, so code that handles the absence is mistaken too
 */
function isMistake(name, trap, fields, areFixed) {
  const site = callSite(trap);
  const file = site?.getFileName();
  if (!site || !file || !position.isForeign(file) || file.includes('/node_modules/')) return false;
  const [line, column] = [site.getLineNumber() ?? 0, site.getColumnNumber() ?? 0];
  const place = `${file}:${line}:${column}`;
  const known = places.get(place);
  if (known !== undefined) return known;
  const written = useAt(name, file, line, column);
  const use = written && areFixed ? 'required' : written;
  places.set(place, use === 'required');
  if (use === 'optional') warnOfNearMiss(name, [...fields], position.at(file, line));
  return use === 'required';
}

/**
 * Warns that code reads a missing field, if its name is close to that of a field.
 * @param {string} name
 * @param {string[]} fields
 * @param {Place | undefined} at
 */
function warnOfNearMiss(name, fields, at) {
  const near = nearMiss(name, fields);
  if (near !== undefined) warnOnce(`the tuple has no field ${name}, so it is undefined, did you mean ${near}? (fields: ${fields.join(', ')})`, at);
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
 * Returns whether the code at a place relies on the property or handles its absence, or undefined if it does not name the property.
 * @param {string} name
 * @param {string} file
 * @param {number} line
 * @param {number} column of the property or of its dot
 */
function useAt(name, file, line, column) {
  const lines = linesOf(file);
  if (lines?.[line - 1] === undefined) return undefined; // the source is not known
  const before = lines[line - 1].slice(0, column - 1);
  const rest = [lines[line - 1].slice(column - 1), ...lines.slice(line, line + 2)].join('\n'); // a long expression can span several lines
  const found = NAME.exec(rest);
  if (found === null || ![found[2], RENAMED.exec(before)?.[1]].includes(name)) return undefined;
  return EXPECTED.test(rest.slice(found[0].length)) || ASKED.test(before) ? 'optional' : 'required';
}

/**
 * Returns the lines of a source file, or undefined if it can't be read.
 * @param {string} file a path or a file URL
 */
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

module.exports = { isMistake, linesOf, warnOfNearMiss };
