'use strict';

const { BoltRunner } = require('../runtime/bolt_runner');
const { VECTORIZED_KEY, columnOf } = require('./function_bolt');
const { located } = require('../runtime/results');
const { isPlain } = require('../protocol/wire_values');
const { isThenable } = require('../runtime/thenable');

/** @import { Block } from '../protocol/batch' */
/** @import { Tuple } from '../tuple' */

/**
 * What a bolt that takes blocks does with their rows.
 * @typedef {object} Computing
 * @property {(tuple: Tuple) => any} row returns the values of each result of a tuple, or a promise of them
 * @property {(tuples: Tuple[]) => any} [columns] for a function of SQL, whose blocks have only the arguments: calls it with their columns
 * @property {Function} [called] for a function of SQL: takes the arguments of a row
 * @property {Function | undefined} origin the user's function that makes the results
 * @property {() => import('./step_meter').StepMeter} [measure] for a flow: has its steps measured from now on
 */

const FAILED = -1;
const CALL_FIELDS = 2; // the tuple of a call has the arguments and the row
const MAX_DELAY_MS = 2;
// The clock is read after up to MOST_CALLS calls, as long as these take less than QUICK_MS together.
const MOST_CALLS = 8;
const QUICK_MS = 0.1;

/**
 * @param {any} value of a block
 * @returns {unknown}
 */
function copied(value) {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copied);
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, copied(inner)]));
}

/** Runs a function of SQL, or steps of a flow without state, for the rows of blocks. Results of slow calls are sent at once. */
class BlockRunner extends BoltRunner {
  #computing = /** @type {Computing} */ (this.bolt.computing);
  #isVectorized = this.session.config[VECTORIZED_KEY] === true;
  #first = 0; // the id of the block
  #next = 0; // its first row without an answer
  /** @type {number[]} */
  #ends = []; // of the parts that a vectorized function gets after an exception; the next one is the last
  /** @type {number[]} */
  #counts = []; // for each answered row that is not sent yet, the number of its results
  #text = ''; // their values, each after a comma
  /** @type {unknown[]} */
  #plain = []; // the results of later rows, one for each row, which are not encoded yet
  #calls = 1;

  /**
   * Answers the next rows of a block. If it returns something to wait for, it has to be called again afterwards.
   * @param {Block} block
   * @returns {unknown}
   */
  compute(block) {
    if (block.first !== this.#first) [this.#first, this.#next] = [block.first, 0];
    const takesValues = !this.#isVectorized && this.#computing.called !== undefined && !this.tuples.decodes(block.source, CALL_FIELDS);
    let sent = performance.now();
    let later;
    for (let before = sent; this.#next < block.rows && later === undefined; ) {
      for (let left = this.#calls; left > 0 && this.#next < block.rows && later === undefined; left--) {
        if (takesValues) later = this.#callWithValues(block);
        else later = this.#isVectorized ? this.#callAll(block) : this.#call(block);
      }
      const now = performance.now();
      this.#calls = now - before < QUICK_MS ? Math.min(2 * this.#calls, MOST_CALLS) : 1;
      before = now;
      if (now - sent < MAX_DELAY_MS) continue;
      this.#flush();
      sent = now;
    }
    if (later === undefined) this.#flush();
    else this.#send(); // it is written when the event loop waits
    return later;
  }

  /**
   * @param {Block} block
   * @param {number} row
   */
  #tuple({ first, values, width, source }, row) {
    let own = values.slice(row * width, (row + 1) * width);
    if (this.#isVectorized) own = own.map(copied); // after an exception the row is passed again
    return this.tuples.make(first, this.#computing.columns === undefined ? own : [own, null], source);
  }

  /** @param {Block} block */
  #call(block) {
    let made;
    try {
      made = this.#computing.row(this.#tuple(block, this.#next));
    } catch (error) {
      return this.#fail(error);
    }
    return Array.isArray(made) ? this.#add(made) : this.limit.watch(made, {}, this.#add, this.#fail);
  }

  /**
   * Does the same as #call for a function of SQL whose arguments need no conversion, without a Tuple and a text for each row.
   * @param {Block} block
   */
  #callWithValues({ values, width }) {
    const called = /** @type {Function} */ (this.#computing.called);
    const from = this.#next * width;
    let returned;
    try {
      returned = (width === 1 ? called(values[from]) : called(...values.slice(from, from + width))) ?? null;
      if (isThenable(returned)) return this.limit.watch(Promise.resolve(returned), {}, this.#addResult, this.#fail);
    } catch (error) {
      return this.#fail(error);
    }
    if (!isPlain(returned)) return this.#addResult(returned);
    this.#plain.push(returned);
    this.#next += 1;
    return undefined;
  }

  /** @param {unknown} result of a function of SQL */
  #addResult = (result) => this.#add([[result ?? null, null]]);

  #encodePlain() {
    if (this.#plain.length === 0) return;
    this.#text += `,${JSON.stringify(this.#plain).slice(1, -1)}`;
    for (let left = this.#plain.length; left > 0; left--) this.#counts.push(1);
    this.#plain = [];
  }

  /**
   * Calls a vectorized function. After an exception it gets each half, to find the rows that fail.
   * @param {Block} block
   */
  #callAll(block) {
    const end = this.#ends.pop() ?? block.rows;
    const count = end - this.#next;
    const failed = (/** @type {unknown} */ error) => (count === 1 ? this.#fail(error) : void this.#ends.push(end, end - (count >> 1)));
    const done = (/** @type {unknown} */ returned) => {
      try {
        for (const result of columnOf(returned, count)) this.#addResult(result);
      } catch (error) {
        while (this.#next < end) this.#fail(located(error, this.#computing.origin));
      }
    };
    let returned;
    try {
      returned = this.#computing.columns?.(Array.from({ length: count }, (_, at) => this.#tuple(block, this.#next + at)));
    } catch (error) {
      return failed(error);
    }
    return isThenable(returned) ? this.limit.watch(Promise.resolve(returned), {}, done, failed) : done(returned);
  }

  /** @param {any} results the values of each */
  #add = (results) => {
    const end = this.#computing.columns === undefined ? -1 : -',null]'.length;
    let text = '';
    try {
      for (let i = 0; i < results.length; i++) text += `,${this.collector.dump(results[i]).slice(1, end)}`;
    } catch (error) {
      return this.#fail(located(error, this.#computing.origin));
    }
    this.#encodePlain();
    this.#text += text;
    this.#counts.push(results.length);
    this.#next += 1;
    return undefined;
  };

  /**
   * Fails the next row. That ends a message, because the host explains a failure by the last error.
   * @param {unknown} error
   */
  #fail = (error) => {
    this.session.error(error, { tupleId: String(this.#first) });
    this.#encodePlain();
    this.#counts.push(FAILED);
    this.#next += 1;
    this.#send();
  };

  #send() {
    this.#encodePlain();
    if (this.#counts.length === 0) return;
    const rows = this.#counts.every((count) => count === 1) ? this.#counts.length : `[${this.#counts}]`;
    this.session.sendText(`{"command":"results","id":${this.#first},"rows":${rows},"block":[${this.#text.slice(1)}]}`);
    [this.#counts, this.#text] = [[], ''];
  }

  #flush() {
    this.#send();
    this.session.betweenHandlers(true);
  }
}

module.exports = { BlockRunner };
