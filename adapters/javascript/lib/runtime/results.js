'use strict';

const { EmitError } = require('../errors');

/** @import { EmitOptions } from '../index' */

/** @typedef {(values: unknown[], options?: EmitOptions) => unknown} EmitFunction */

/**
 * Emits the result of a handler: the items that a generator yields, and the value that `returning` has returned. Returns a promise if that
 * is not finished yet.
 * @param {any} result
 * @param {{ emit: EmitFunction }} ctx
 * @param {Function} [returning] the handler, if the values that it returns are emitted: see returning.js
 * @returns {Promise<unknown> | undefined}
 */
function emitResult(result, ctx, returning) {
  if (result === undefined || result === null) return undefined;
  if (typeof result.then === 'function')
    return returning ? result.then((/** @type {unknown} */ settled) => emitResult(settled, ctx, returning)) : result;
  if (typeof result === 'object' && typeof result.next === 'function') {
    if (Symbol.asyncIterator in result) return emitLater(result, ctx.emit);
    for (const item of result) emitFrom(result, item, ctx.emit);
  } else if (returning) {
    const several = Array.isArray(result) && result.every(Array.isArray); // [] is none
    for (const item of several ? result : [result]) emitFrom(returning, item, ctx.emit);
  }
  return undefined;
}

/**
 * @param {AsyncIterable<unknown>} items
 * @param {EmitFunction} emit
 */
async function emitLater(items, emit) {
  for await (const item of items) emitFrom(items, item, emit);
}

/**
 * @param {object} source the generator or function that the item comes from
 * @param {unknown} item
 * @param {EmitFunction} emit
 */
function emitFrom(source, item, emit) {
  try {
    emitOne(item, emit);
  } catch (error) {
    throw located(error, source);
  }
}

/**
 * Emits one item: an array is the values of a tuple, {values, id, stream, anchors, task} has options too, anything else is the only value.
 * @param {unknown} item
 * @param {EmitFunction} emit
 */
function emitOne(item, emit) {
  if (Array.isArray(item)) return emit(item);
  if (typeof item !== 'object' || item === null || !('values' in item) || typeof item.values === 'function') return emit([item]);
  const { values, ...options } = item;
  return emit(/** @type {unknown[]} */ (values), options); // emit checks it
}

/**
 * Returns the error. An EmitError without a line of user code in its stack gets the place that the values came from.
 * @param {unknown} error
 * @param {object | undefined} source a generator or function
 */
function located(error, source) {
  if (error instanceof EmitError && source !== undefined && require('../diagnostics/position').ofError(error) === undefined)
    error.at = require('../diagnostics/code_place').of(source);
  return error;
}

module.exports = { emitResult, emitOne, located };
