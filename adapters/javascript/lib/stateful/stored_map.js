'use strict';

const { inspect } = require('./state_values');

/** @import { CollectionSlot } from './collection_slot' */

const INSPECT = Symbol.for('nodejs.util.inspect.custom');

// Half of a surrogate pair, which UTF-8 can't express.
const LONE_SURROGATE = /\p{Surrogate}/u;

let ranks = 0;

/** The entries of a map or set. See Content. */
class KeyedContent {
  #slot;
  #isSet;
  #hasReordered = false; // by undoing a deletion
  /**
   * By the rank, undone finds the order of insertion again.
   * @type {Map<any, { rank: number, item: unknown }>}
   */
  entries = new Map();

  /**
   * @param {CollectionSlot} slot
   * @param {any[]} values from the host: members, or pairs
   */
  constructor(slot, values) {
    this.#slot = slot;
    this.#isSet = slot.state.collection === 'set';
    for (const [name, value] of this.#pairs(values)) this.entries.set(name, { rank: ranks++, item: slot.loaded(value) });
    this.view = this.#isSet ? new StoredSet(this) : new StoredMap(this);
  }

  get size() {
    return this.entries.size;
  }

  empty() {
    const { entries } = this;
    this.entries = new Map();
    return () => void (this.entries = entries);
  }

  /** @param {any} values */
  replace(values) {
    if (typeof values !== 'object' || (this.#isSet && !(Symbol.iterator in values)))
      throw this.#slot.error(`a ${this.#slot.state.collection} can't be ${inspect(values)}: assign a collection, or null`);
    const pairs = Symbol.iterator in values ? this.#pairs([...values]) : Object.entries(values);
    this.clear();
    for (const [name, value] of pairs) this.put(name, value);
  }

  undone() {
    if (this.#hasReordered) this.entries = new Map([...this.entries].sort(([, a], [, b]) => a.rank - b.rank));
    this.#hasReordered = false;
  }

  clear() {
    this.#slot.clear();
  }

  /** @param {any} name */
  get(name) {
    return this.#slot.unwrap(this.entries.get(name)?.item, (text) => `[${JSON.stringify(name)},${text}]`);
  }

  /**
   * @param {any} name
   * @param {unknown} value
   */
  put(name, value) {
    const slot = this.#slot;
    if (typeof name === 'string' ? LONE_SURROGATE.test(name) : !(this.#isSet && (Number.isSafeInteger(name) || typeof name === 'bigint')))
      throw slot.error(`${inspect(name)} can't be in it: ${this.#isSet ? 'a set has only strings and safe integers or BigInts' : 'the keys of a map are strings'}`);
    const old = this.entries.get(name);
    if (old && this.#isSet) return;
    slot.record(
      () => `[${slot.textOf(name)},${slot.textOf(item)}]`,
      () => (old ? this.entries.set(name, old) : this.entries.delete(name)),
    );
    const item = slot.wrap(value);
    slot.removed(old?.item);
    this.entries.set(name, { rank: old?.rank ?? ranks++, item });
  }

  /** @param {any} name */
  delete(name) {
    const old = this.entries.get(name);
    if (!old) return false;
    this.#slot.record(
      () => `[${this.#slot.textOf(name)}]`,
      () => {
        this.entries.set(name, old);
        this.#hasReordered = true;
      },
    );
    this.#slot.removed(old.item);
    return this.entries.delete(name);
  }

  /** @param {any[]} values */
  #pairs(values) {
    return this.#isSet ? values.map((member) => [memberOf(member), true]) : values;
  }
}

/**
 * Returns a member of a set as the host gives it back: 5n and 5 are the same integer.
 * @param {unknown} value
 */
function memberOf(value) {
  return typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

/** What a Map and a Set have in common. */
class Stored {
  #content;

  /** @param {KeyedContent} content */
  constructor(content) {
    this.#content = content;
  }

  get size() {
    return this.#content.size;
  }

  /** @param {unknown} name */
  has(name) {
    return this.#content.entries.has(memberOf(name));
  }

  /** @param {unknown} name */
  delete(name) {
    return this.#content.delete(memberOf(name));
  }

  clear() {
    this.#content.clear();
  }

  keys() {
    return this.#content.entries.keys();
  }

  /** @returns {Iterable<unknown[]>} */
  *entries() {
    for (const name of this.keys()) yield [name, this instanceof StoredSet ? name : this.#content.get(name)];
  }

  *values() {
    for (const [, value] of this.entries()) yield value;
  }

  /**
   * @param {(value: unknown, name: unknown, all: this) => void} call
   * @param {unknown} [self]
   */
  forEach(call, self) {
    for (const [name, value] of this.entries()) call.call(self, value, name, this);
  }
}

/** Reads like a Map. */
class StoredMap extends Stored {
  #content;

  /** @param {KeyedContent} content */
  constructor(content) {
    super(content);
    this.#content = content;
  }

  /** @param {string} key */
  get(key) {
    return this.#content.get(key);
  }

  /**
   * @param {string} key
   * @param {unknown} value
   */
  set(key, value) {
    this.#content.put(key, value);
    return this;
  }

  [Symbol.iterator]() {
    return this.entries();
  }

  toJSON() {
    return Object.fromEntries(this.entries());
  }

  [INSPECT]() {
    return new Map(/** @type {Iterable<[string, unknown]>} */ (this.entries()));
  }
}

/** Reads like a Set. */
class StoredSet extends Stored {
  #content;

  /** @param {KeyedContent} content */
  constructor(content) {
    super(content);
    this.#content = content;
  }

  /** @param {string | number | bigint} member */
  add(member) {
    this.#content.put(memberOf(member), true);
    return this;
  }

  [Symbol.iterator]() {
    return this.keys();
  }

  toJSON() {
    return [...this];
  }

  [INSPECT]() {
    return new Set(this);
  }
}

module.exports = { KeyedContent };
