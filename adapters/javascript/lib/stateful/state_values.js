'use strict';

const { EmitError, StateError } = require('../errors');
const tags = require('../types/tags');
const wire = require('../protocol/wire_values');

/** @import { StateClass } from '../index' */

const MAX_SHOWN = 100;

/** Writes the values of a state, or those of its entries, as JSON text with tags, and reads them. */
class StateValues {
  #name;
  #of;

  /**
   * @param {string} name of the state
   * @param {StateClass | undefined} of
   */
  constructor(name, of) {
    this.#name = name;
    this.#of = of;
  }

  /**
   * Returns a value as JSON text. Throws a StateError if it would come back as another one.
   * @param {unknown} value
   * @param {string} key as JSON text
   */
  dump(value, key) {
    if (this.#of) {
      if (!(value instanceof this.#of)) throw this.error(key, `${inspect(value)} is no ${this.#of.name}`);
      value = value.toState();
    }
    if (wire.isRecord(value)) return JSON.stringify(value);
    let text;
    try {
      text = wire.dumpOne(value, this.#name);
    } catch (error) {
      throw error instanceof EmitError ? this.error(key, error.message) : error;
    }
    if (wire.isRestorable(value)) return text;
    const tagged = tags.dump(value);
    if (tagged !== undefined) return tagged;
    throw this.error(
      key,
      `${inspect(value)} would come back as ${text}. It is kept as JSON: use texts, numbers, booleans, Dates, arrays and plain objects, ` +
        'or declare the state with mapState(), setState() or the option of',
    );
  }

  /**
   * Returns the value that dump has written. Throws a StateError if its class refuses it.
   * @param {string} text
   * @param {string} key as JSON text
   */
  load(text, key) {
    try {
      return this.#of ? this.#of.fromState(tags.load(text)) : tags.load(text);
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

module.exports = { StateValues, inspect };
