'use strict';

/**
 * Reports whether a value has a function then, as promises have.
 * @template T
 * @param {T | PromiseLike<T>} value
 * @returns {value is PromiseLike<T>}
 */
function isThenable(value) {
  return typeof (/** @type {any} */ (value)?.then) === 'function';
}

module.exports = { isThenable };
