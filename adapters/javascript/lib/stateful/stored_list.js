'use strict';

const { inspect } = require('./state_values');

/** @import { CollectionSlot } from './collection_slot' */

const INDEX = /^(0|[1-9]\d*)$/;

/** The items of a list. See Content. */
class ListContent {
  #slot;
  /** @type {unknown[]} */
  #items; // from #head on, because shift and unshift of an Array move all elements
  #head = 0;

  /**
   * @param {CollectionSlot} slot
   * @param {unknown[]} values from the host
   */
  constructor(slot, values) {
    this.#slot = slot;
    this.#items = values.map((value) => slot.loaded(value));
    this.view = new Proxy(Object.defineProperty([], CONTENT, { value: this, configurable: true }), TRAPS);
    Reflect.defineProperty(this.view, Symbol.for('nodejs.util.inspect.custom'), { value: shown, configurable: true });
  }

  get size() {
    return this.#items.length - this.#head;
  }

  empty() {
    const [items, head] = [this.#items, this.#head];
    [this.#items, this.#head] = [[], 0];
    return () => void ([this.#items, this.#head] = [items, head]);
  }

  /** @param {any} values */
  replace(values) {
    if (!Array.isArray(values)) throw this.#slot.error(`a list can't be ${inspect(values)}: assign an array, or null`);
    const copy = [...values];
    this.#slot.clear();
    this.splice(0, 0, copy);
  }

  undone() {}

  /** @param {number} index from 0 on */
  at(index) {
    return index < this.size ? this.#slot.unwrap(this.#items[this.#head + index], (text) => `[${index},1,${text}]`) : undefined;
  }

  /**
   * Sets an item, or the length.
   * @param {string | symbol} name
   * @param {any} value
   */
  set(name, value) {
    const index = name === 'length' ? value : indexOf(name);
    if (!(Number.isInteger(index) && index >= 0 && index <= this.size))
      throw this.#slot.error(`a list of ${this.size} items can't have ${String(name)} set to ${inspect(value)}: it has only items, and no holes`);
    if (name === 'length') this.splice(index, this.size - index, []);
    else this.splice(index, index < this.size ? 1 : 0, [value]);
  }

  /** @param {string | symbol} name */
  delete(name) {
    if (indexOf(name) < this.size) throw this.#slot.error('a list has no holes: use splice instead of delete');
  }

  /**
   * Replaces items, which must be in range.
   * @param {number} index
   * @param {number} count
   * @param {unknown[]} values
   */
  splice(index, count, values) {
    if (count === 0 && values.length === 0) return;
    const slot = this.#slot;
    slot.record(
      () => `[${index},${count}${items.map((item) => `,${slot.textOf(item)}`).join('')}]`,
      () => this.#exchange(index, items.length, old),
    );
    const items = values.map((value) => slot.wrap(value));
    const old = this.#exchange(index, count, items);
    for (const item of old) slot.removed(item);
  }

  /**
   * Replaces items and returns the old ones.
   * @param {number} index
   * @param {number} count
   * @param {unknown[]} items
   */
  #exchange(index, count, items) {
    const at = this.#head + index;
    const old = this.#items.slice(at, at + count);
    if (count === items.length) {
      items.forEach((item, i) => (this.#items[at + i] = item));
    } else if (index === 0 && count < this.size) {
      this.#items.fill(undefined, at, at + count);
      this.#head += count;
      if (this.#head < items.length || this.#head > 2 * (this.size + items.length)) this.#makeRoom(this.size + items.length);
      this.#head -= items.length;
      items.forEach((item, i) => (this.#items[this.#head + i] = item));
    } else {
      const after = this.#items.slice(at + count);
      while (this.#items.length > at) this.#items.pop();
      for (const item of items) this.#items.push(item);
      for (const item of after) this.#items.push(item);
    }
    return old;
  }

  /** @param {number} room the number of free places before the first item */
  #makeRoom(room) {
    this.#items = new Array(room).fill(undefined).concat(this.#items.slice(this.#head));
    this.#head = room;
  }
}

const CONTENT = Symbol('content');

/**
 * @param {any} list a view or its target
 * @returns {ListContent}
 */
const contentOf = (list) => list[CONTENT];

/**
 * Returns the index that the name of a property stands for, or NaN.
 * @param {string | symbol} name
 */
const indexOf = (name) => (typeof name === 'string' && INDEX.test(name) ? Number(name) : NaN);

/** @this {unknown[]} */
function shown() {
  return [...this];
}

/**
 * The methods that Array would carry out by moving items one by one. All others work through the traps.
 * @type {Record<string | symbol, (this: unknown[], ...args: any[]) => unknown>}
 */
const METHODS = {
  push(...values) {
    contentOf(this).splice(this.length, 0, values);
    return this.length;
  },
  unshift(...values) {
    contentOf(this).splice(0, 0, values);
    return this.length;
  },
  pop() {
    return this.splice(-1, 1)[0];
  },
  shift() {
    return this.splice(0, 1)[0];
  },
  splice(...args) {
    const content = contentOf(this);
    const [start, wanted] = [Math.trunc(args[0]) || 0, args.length === 1 ? Infinity : Math.trunc(args[1]) || 0];
    const index = start < 0 ? Math.max(content.size + start, 0) : Math.min(start, content.size);
    const old = [];
    while (old.length < Math.min(wanted, content.size - index)) old.push(content.at(index + old.length));
    content.splice(index, old.length, args.slice(2));
    return old;
  },
};

/** @type {ProxyHandler<any>} */
const TRAPS = {
  get(target, name) {
    if (name === 'length') return contentOf(target).size;
    if (Object.hasOwn(METHODS, name)) return METHODS[name];
    const index = indexOf(name);
    return index >= 0 ? contentOf(target).at(index) : target[name];
  },
  set(target, name, value) {
    contentOf(target).set(name, value);
    return true;
  },
  deleteProperty(target, name) {
    contentOf(target).delete(name);
    return true;
  },
  has: (target, name) => indexOf(name) < contentOf(target).size || name in target,
  ownKeys: (target) => [...Array.from({ length: contentOf(target).size }, (_, i) => String(i)), 'length'],
  getOwnPropertyDescriptor(target, name) {
    if (!(indexOf(name) < contentOf(target).size)) return Reflect.getOwnPropertyDescriptor(target, name);
    return { value: contentOf(target).at(indexOf(name)), writable: true, enumerable: true, configurable: true };
  },
};

module.exports = { ListContent };
