'use strict';

const { warnOnce } = require('./warn_once');

/** @import { Place } from './position' */

// The start of an arrow function whose body is an expression.
const EXPRESSION = /^(?:async\s*)?(?:[\w$]+|\([^]*?\))\s*=>\s*[^\s{]/;

/**
 * Warns if a function has a body in braces without a return statement, so that its result is always undefined.
 * @param {Function | undefined} call
 * @param {string} what the function's role, such as "the function of filter"
 * @param {string} effect what follows from undefined
 * @param {Place | undefined} at
 */
function checkReturn(call, what, effect, at) {
  const source = String(call);
  if (!source.endsWith('}') || /\b(?:return|yield)\b|\[native code\]/.test(source)) return;
  const head = source.slice(0, source.indexOf('=>') + 2);
  if (EXPRESSION.test(head + source.slice(head.length).trimStart().charAt(0))) return;
  warnOnce(`${what} has braces but no return, so ${effect}: add return, or remove the braces`, at);
}

module.exports = { checkReturn };
