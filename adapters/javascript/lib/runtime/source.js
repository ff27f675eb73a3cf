'use strict';

const { isDeepStrictEqual } = require('node:util');
const { EmitError } = require('../errors');
const { located } = require('./results');
const { isThenable } = require('./thenable');

/** @typedef {IteratorResult<unknown, unknown>} Item */
/** @typedef {Iterator<unknown, unknown> | AsyncIterator<unknown, unknown>} Items */

// How many of the first items are compared to find out whether a stream repeats itself.
const COMPARED = 10;

/**
 * Reads a spout's stream().
 *
 * After an error it calls stream() again, so that a source that has lost its connection can make another. A source that reads a file would
 * yield the same items again. Then they are not emitted, and the items after the error are lost.
 */
class Source {
  #begin;
  /** @type {Items | undefined} */
  #items;
  /** @type {unknown[]} */
  #seen = []; // the first values
  /** @type {Item[]} */
  #ready = []; // items that were read to compare them
  /** @type {{ error: unknown } | undefined} */
  #failure;
  #ended = false;

  /** @param {() => Items} begin */
  constructor(begin) {
    this.#begin = begin;
  }

  /**
   * Returns the next item, or a promise of it. If this or the promise fails, the caller has to call failed.
   * @returns {Item | PromiseLike<Item>}
   */
  next() {
    if (this.#ended) return { done: true, value: undefined };
    if (this.#failure !== undefined) return runSteps(this.#beginAgain(this.#failure.error));
    const ready = this.#ready.shift();
    if (ready !== undefined) return ready;
    this.#items ??= this.#begin();
    return this.#items.next();
  }

  /**
   * To be called with each value.
   * @param {unknown} value
   */
  took(value) {
    if (this.#seen.length < COMPARED) this.#seen.push(value);
  }

  /** @param {unknown} error */
  failed(error) {
    this.#items = undefined;
    this.#failure = { error };
    this.#ended = error instanceof EmitError; // it would happen again
  }

  /**
   * Returns the error, with the place of the last yield if it has none.
   * @param {unknown} error
   */
  locate(error) {
    return located(error, this.#items);
  }

  /**
   * Calls stream() again and compares its first values with those of the first time.
   * @param {unknown} cause
   * @returns {Generator<Item | PromiseLike<Item>, Item, Item>}
   */
  *#beginAgain(cause) {
    const seen = this.#seen;
    /** @type {Item[]} */
    const taken = [];
    this.#failure = undefined;
    const items = this.#begin();
    this.#items = items;
    try {
      for (const known of seen) {
        const item = yield items.next();
        taken.push(item);
        if (item.done || !isDeepStrictEqual(item.value, known)) return this.#continueWith(taken);
      }
      if (seen.length < COMPARED) {
        taken.push(yield items.next());
        return this.#continueWith(taken);
      }
    } catch (error) {
      if (error instanceof EmitError || seen.length === 0 || taken.length < seen.length) throw error;
    }
    throw new EmitError('what follows in stream is lost: restarted after an error, it yields the same again', { cause });
  }

  /** @param {Item[]} taken at least one */
  #continueWith(taken) {
    this.#seen = [];
    this.#ready = taken;
    return /** @type {Item} */ (this.#ready.shift());
  }
}

/**
 * Runs a generator that yields values or promises and gets back what they resolve to, like an async function. It returns a promise only if
 * one was yielded.
 * @template T, R
 * @param {Generator<T | PromiseLike<T>, R, T>} steps
 * @param {() => IteratorResult<T | PromiseLike<T>, R>} [go]
 * @returns {R | PromiseLike<R>}
 */
function runSteps(steps, go = () => steps.next(/** @type {any} */ (undefined))) {
  let step = go();
  while (!step.done) {
    const { value } = step;
    if (isThenable(value)) {
      return value.then(
        (settled) => runSteps(steps, () => steps.next(settled)),
        (error) => runSteps(steps, () => steps.throw(error)),
      );
    }
    step = steps.next(value);
  }
  return step.value;
}

module.exports = { Source };
