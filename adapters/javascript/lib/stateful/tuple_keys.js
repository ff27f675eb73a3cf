'use strict';

const wire = require('../protocol/wire_values');

/** @import { Source } from '../protocol/batch' */
/** @import { HostContext } from '../protocol/session' */

// From here on numbers are written with an exponent.
const EXPONENT = 1e21;

const TIMER_STREAM = '__timer';

/** Finds the keys of tuples: the values of the fields by which the bolt is subscribed to their stream. */
class TupleKeys {
  #fields;
  #groupings;
  // The positions are kept for the next tuple, which usually has the same source.
  /** @type {Source | undefined} */
  #source;
  /** @type {number[]} */
  #positions = [];

  /** @param {HostContext} context */
  constructor(context) {
    this.#fields = context['source->stream->fields'] ?? {};
    this.#groupings = context['source->stream->grouping'] ?? {};
  }

  /**
   * Returns the values of a key.
   * @param {unknown[]} values of the tuple; for a timer, its key
   * @param {Source} source
   */
  of(values, source) {
    if (source !== this.#source) this.#choose(source, values);
    return this.#positions.map((at) => values[at]);
  }

  /**
   * Returns a text that only this key has. For most keys, which are a single text, it need not be made.
   * @param {unknown[]} values of the tuple; for a timer, its key
   * @param {Source} source
   */
  idOf(values, source) {
    if (source !== this.#source) this.#choose(source, values);
    const first = values[this.#positions[0]];
    if (this.#positions.length === 1 && typeof first === 'string' && !first.startsWith('[')) return first;
    return TupleKeys.text(this.of(values, source));
  }

  /**
   * Returns a key as JSON text. Keys that are equal for a grouping have the same text.
   * @param {unknown[]} key
   */
  static text(key) {
    return wire.dump(key.map(canonical), String);
  }

  /**
   * @param {Source} source
   * @param {unknown[]} values of a tuple, or the key of a timer
   */
  #choose(source, values) {
    const { comp, stream = 'default' } = source;
    const fields = this.#fields[comp]?.[stream] ?? [];
    this.#source = source;
    if (stream === TIMER_STREAM) this.#positions = [...values.keys()];
    else this.#positions = (this.#groupings[comp]?.[stream]?.fields ?? []).map((field) => fields.indexOf(field));
  }
}

/**
 * Returns an equal value that is always written in the same way.
 * @param {unknown} value
 * @returns {unknown}
 */
function canonical(value) {
  if (typeof value === 'number') return Math.abs(value) < EXPONENT ? value : integer(value);
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(canonical);
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(members.map(([name, member]) => [name, canonical(member)]));
}

/** @param {number} number one that is written with an exponent, such as 1.5e+21 */
function integer(number) {
  const [mantissa, exponent] = String(number).split('e+');
  const [whole, fraction = ''] = mantissa.split('.');
  return BigInt(whole + fraction.padEnd(Number(exponent), '0'));
}

module.exports = { TIMER_STREAM, TupleKeys };
