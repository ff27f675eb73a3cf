'use strict';

const { EmitError } = require('../errors');
const { LEVELS } = require('../log');
const { hasExactly, isRecord, nestingWarning } = require('./named_values');
const { misnamed } = require('../diagnostics/hook_names');
const { isThenable } = require('./thenable');
const { Tuple, currentValues } = require('../tuple');

/** @import { Collector } from './collector' */
/** @import { EmitOptions } from '../index' */

/** @typedef {(values: any, options?: EmitOptions) => unknown} EmitFunction */

// The keys of an item that has the values of a tuple and the options of its emit.
const OPTION_KEYS = ['values', 'id', 'stream', 'anchors', 'task', 'taskIds'];

/** Emits what the handlers of a component return and yield. */
class Results {
  #session;
  #fields; // of the default stream
  #hasOutput;
  /** @type {Set<string>} */
  #warnings = new Set(); // those that were logged

  /** @param {Collector} collector */
  constructor(collector) {
    this.#session = collector.session;
    this.#fields = collector.fields ?? [];
    this.#hasOutput = collector.hasOutput;
  }

  /**
   * Emits the result of a handler: the items that a generator yields, and the value that `returning` has returned. Returns a promise if
   * that is not finished yet.
   * @param {any} result
   * @param {{ emit: EmitFunction }} ctx
   * @param {Function} [returning] the handler, if the values that it returns are emitted: see returning.js
   * @returns {Promise<unknown> | undefined}
   */
  emit(result, ctx, returning) {
    if (result === undefined || result === null) return undefined;
    if (typeof result.then === 'function')
      return returning ? result.then((/** @type {unknown} */ settled) => this.emit(settled, ctx, returning)) : result;
    if (typeof result === 'object' && typeof result.next === 'function') {
      if (Symbol.asyncIterator in result) return this.#emitLater(result, ctx.emit);
      for (const item of result) this.#emitFrom(result, item, ctx.emit);
    } else if (returning) {
      for (const item of this.#isSeveral(result) ? result : [result]) this.#emitFrom(returning, item, ctx.emit);
    }
    return undefined;
  }

  /**
   * Emits one item: an array is the values of a tuple, and {values, id, stream, anchors, task} has options too. With several fields,
   * another object has the values by name. Anything else is the only value.
   * @param {unknown} item
   * @param {EmitFunction} emit
   * @param {object} [source] the generator or function that the item comes from
   */
  emitOne(item, emit, source) {
    if (Array.isArray(item)) return emit(item);
    if (item instanceof Tuple) return emit(currentValues(item));
    if (!isRecord(item)) return emit([item]);
    if (!this.#hasOptions(item)) {
      const warning = nestingWarning(item, this.#fields);
      if (warning) this.#warn(warning, source);
      return emit(this.#fields.length > 1 ? item : [item]);
    }
    const { values, ...options } = item;
    return emit(values, options);
  }

  /**
   * Warns, once, of a result that is not emitted but looks like tuples, and of promises that nothing waits for. Other results are
   * returned by accident: an arrow function returns the result of its last call, such as emit or Map.set.
   * @param {unknown} result of a handler that takes ctx
   * @param {Function} handler
   */
  checkIgnored(result, handler) {
    if (typeof result !== 'object' || result === null) return;
    const first = Array.isArray(result) ? result[0] : result;
    if (first === undefined) return;
    if (Array.isArray(result) && isThenable(first)) {
      this.#warn('the handler has returned an array of promises, and its tuple is acked before they settle: use Promise.all', handler);
    } else if (this.#hasOutput && (Array.isArray(result) || this.#isNamed(result))) {
      const what = Array.isArray(result) ? 'an array' : 'an object';
      this.#warn(`the handler has returned ${what}, which is not emitted, since the component takes ctx to emit: call emit, or yield`, handler);
    }
  }

  /**
   * Warns of hooks that are generators, although nothing iterates over their results, and of functions that are misnamed hooks.
   * @param {Record<string, any>} hooks
   * @param {string[]} names of the component's hooks
   */
  checkHooks(hooks, names) {
    for (const { message, call } of misnamed(hooks, names)) this.#warn(message, call);
    for (const name of ['prepare', 'open', 'close']) {
      if (/GeneratorFunction$/.test(hooks[name]?.constructor?.name))
        this.#warn(`${name} is a generator, so its code never runs: make it a function that calls emit`, hooks[name]);
    }
  }

  /**
   * Reports whether a result is an array of tuples. [] is none.
   * @param {unknown} result
   */
  #isSeveral(result) {
    return Array.isArray(result) && (result.every(Array.isArray) || (this.#fields.length > 1 && result.every((row) => this.#isNamed(row))));
  }

  /** @param {unknown} item */
  #isNamed(item) {
    return isRecord(item) && hasExactly(item, this.#fields);
  }

  /**
   * Reports whether an object is {values, ...options}, and not a row or a value that has a key of this name.
   * @param {Record<string, unknown>} item
   */
  #hasOptions(item) {
    if (!('values' in item) || typeof item.values === 'function') return false;
    const isNamed = this.#fields.length > 1 && this.#isNamed(item);
    if (!Object.keys(item).every((key) => OPTION_KEYS.includes(key))) return this.#fields.length !== 1 && !isNamed;
    if (!isNamed) return true;
    if (!Array.isArray(item.values)) return false;
    this.#warn(`a result with the keys ${Object.keys(item).join(', ')} is taken for values and options, not for fields: use an array`);
    return true;
  }

  /**
   * @param {string} message
   * @param {object} [handler]
   */
  #warn(message, handler) {
    if (this.#warnings.has(message)) return;
    this.#warnings.add(message);
    const at = handler && require('../diagnostics/code_place').of(handler);
    this.#session.log(LEVELS.warn, at ? `${at.file}:${at.line}: ${message}` : message);
  }

  /**
   * @param {AsyncIterable<unknown>} items
   * @param {EmitFunction} emit
   */
  async #emitLater(items, emit) {
    for await (const item of items) this.#emitFrom(items, item, emit);
  }

  /**
   * @param {object} source the generator or function that the item comes from
   * @param {unknown} item
   * @param {EmitFunction} emit
   */
  #emitFrom(source, item, emit) {
    try {
      this.emitOne(item, emit, source);
    } catch (error) {
      throw located(error, source);
    }
  }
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

module.exports = { Results, located };
