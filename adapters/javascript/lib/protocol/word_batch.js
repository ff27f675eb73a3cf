'use strict';

const wire = require('./wire_values');

/** @import { Source } from './batch' */

const FIRST = '{"first":';
const ROWS = '"batch":[["';
const END = '"]]}';
const BETWEEN = '"],["';
// V8 copies a part of a string up to this length. A longer part refers to the whole string, and keeps it in memory.
const SHORT = 12;

/**
 * Parses a batch whose tuples are one word each, in half the time that JSON.parse takes. Returns undefined for other messages. Whether the
 * texts are words is guessed from the first one; the result is right for all texts.
 * @param {string} text the JSON text of a message from the host
 * @returns {Source & { first: number, batch: string[][] } | undefined}
 */
function parse(text) {
  if (!text.startsWith(FIRST) || !text.endsWith(END) || text.includes('\\')) return undefined;
  const rows = text.indexOf(ROWS);
  const begin = rows + ROWS.length;
  if (rows < 0 || text.indexOf('"', begin) > begin + SHORT) return undefined;
  const words = text.slice(begin, -END.length).split(BETWEEN);
  const batch = [];
  for (const word of words) {
    if (word.includes('"')) return undefined; // there are other values than texts, or several in a tuple
    batch.push([word.length > SHORT ? JSON.parse(`"${word}"`) : word]);
  }
  return { ...wire.load(`${text.slice(0, rows)}"batch":0}`), batch };
}

module.exports = { parse };
