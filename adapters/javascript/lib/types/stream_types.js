'use strict';

const dates = require('./dates');
const { Decimal } = require('./decimal');

/** @import { Type } from './decoders' */

/** Writes the typed fields of one output stream, and warns of Dates in its other fields, once for each. */
class StreamTypes {
  #fields;
  #typed;
  #unwarned;
  #warn;

  /**
   * @param {string[]} fields
   * @param {Record<string, Type>} types by field
   * @param {(message: string) => void} warn
   */
  constructor(fields, types, warn) {
    this.#fields = fields;
    this.#typed = [...fields.keys()].filter((at) => Object.hasOwn(types, fields[at]));
    this.#unwarned = [...fields.keys()].filter((at) => !this.#typed.includes(at));
    this.#warn = warn;
  }

  /**
   * Returns the values with the wire forms of Dates and small BigInts in typed fields, or undefined if the stream has no types. Such
   * values take the fast path of BatchFrame.
   * @param {unknown[]} values
   */
  plain(values) {
    if (this.#typed.length === 0) return undefined;
    const row = values.slice();
    for (const at of this.#typed) {
      const value = row[at];
      if (value instanceof Date) row[at] = dates.textOf(value) ?? value;
      else if (value instanceof Decimal) row[at] = value.toString();
      else if (typeof value === 'bigint' && Number.isSafeInteger(Number(value))) row[at] = Number(value);
    }
    return row;
  }

  /**
   * Warns of the Dates and Decimals in fields without a type.
   * @param {unknown[]} values
   */
  check(values) {
    for (const at of this.#unwarned) {
      const type = [Date, Decimal].find((known) => values[at] instanceof known)?.name;
      if (type === undefined) continue;
      this.#unwarned = this.#unwarned.filter((other) => other !== at);
      const field = this.#fields[at];
      this.#warn(`field ${field} is a ${type} but has no type, so its receivers get a string. Declare the fields with a schema that has ${field}: ${type}`);
    }
  }
}

module.exports = { StreamTypes };
