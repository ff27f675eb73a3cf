'use strict';

// 16 digits in a row, which are rare in JSON. Written as \d{16} the search takes four times as long.
const LONG = new RegExp('\\d'.repeat(16));
// An integer of 16 digits or more where a value can begin. Tuple ids don't match, because they are strings.
const SUSPICIOUS = /[:,[]\s?-?\d{16}/;
// Matches whole strings, so that digits in them are skipped, and whole numbers with fraction and exponent.
const TOKENS = /"(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?/g;
const INTEGER = /^-?\d{16,}$/;

/**
 * Reports whether a JSON text may contain an integer that a Number can't represent.
 * @param {string} text
 */
function possible(text) {
  return LONG.test(text) && SUSPICIOUS.test(text);
}

/**
 * Parses JSON. Integers that a Number can't represent exactly become BigInts.
 * @param {string} text
 */
function parse(text) {
  const mark = unusedPrefix(text);
  let found = false;
  const marked = text.replace(TOKENS, (token) => {
    if (!INTEGER.test(token) || Number.isSafeInteger(Number(token))) return token;
    found = true;
    return `"${mark}${token}"`;
  });
  if (!found) return JSON.parse(text);
  return JSON.parse(marked, (_, value) =>
    typeof value === 'string' && value.startsWith(mark) ? BigInt(value.slice(mark.length)) : value,
  );
}

/**
 * Returns a prefix that the text does not contain.
 * @param {string} text
 */
function unusedPrefix(text) {
  let mark = 'integer:';
  while (text.includes(mark)) mark = `_${mark}`;
  return mark;
}

module.exports = { possible, parse };
