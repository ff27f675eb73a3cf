'use strict';

const { EmitError, StateError } = require('../errors');
const wire = require('../protocol/wire_values');

/** @import { StateClass } from '../index' */

const CHECKED = 100;
const MAX_SHOWN = 100;

/** Writes the values of a state, or those of its entries, as JSON text, and reads them. */
class StateValues {
  #name;
  #of;
  #unchecked = CHECKED; // how many more values are read back, to find those that JSON changes

  /**
   * @param {string} name of the state
   * @param {StateClass | undefined} of
   */
  constructor(name, of) {
    this.#name = name;
    this.#of = of;
  }

  /**
   * Returns a value as JSON text. Throws a StateError if JSON can't express it.
   * @param {unknown} value
   * @param {string} key as JSON text
   * @param {string} [before] the text of the value before the handler
   */
  dump(value, key, before) {
    if (this.#of) {
      if (!(value instanceof this.#of)) throw this.error(key, `${inspect(value)} is no ${this.#of.name}`);
      value = value.toState();
    }
    let text;
    try {
      text = wire.dumpOne(value, this.#name);
    } catch (error) {
      throw error instanceof EmitError ? this.error(key, error.message) : error;
    }
    if (text === before || this.#unchecked === 0) return text;
    this.#unchecked -= 1;
    if (isSame(value, wire.load(text))) return text;
    throw this.error(
      key,
      `${inspect(value)} would come back as ${text}. It is kept as JSON: use texts, numbers, booleans, arrays and plain objects`,
    );
  }

  /**
   * Returns the value that dump has written. Throws a StateError if its class refuses it.
   * @param {string} text
   * @param {string} key as JSON text
   */
  load(text, key) {
    try {
      return this.#of ? this.#of.fromState(wire.load(text)) : wire.load(text);
    } catch (error) {
      throw this.error(key, `${text.slice(0, MAX_SHOWN)} can't be read: ${error}`);
    }
  }

  /**
   * Returns an error that names the state and the key.
   * @param {string} key as JSON text
   * @param {string} message
   */
  error(key, message) {
    return new StateError(`state ${this.#name} of key ${key}: ${message}`);
  }
}

/** @param {unknown} value */
function inspect(value) {
  return require('node:util').inspect(value);
}

/**
 * Reports whether a value is the same after it was written as JSON and read.
 * @param {any} value
 * @param {any} back
 * @returns {boolean}
 */
function isSame(value, back) {
  if (typeof value !== 'object' || value === null) return value === back;
  if (value instanceof Uint8Array) return back instanceof Uint8Array;
  if (typeof back !== 'object' || back === null || Object.getPrototypeOf(value) !== Object.getPrototypeOf(back)) return false;
  return Object.keys(value).every((name) => value[name] === undefined || isSame(value[name], back[name]));
}

module.exports = { StateValues, inspect, isSame };
