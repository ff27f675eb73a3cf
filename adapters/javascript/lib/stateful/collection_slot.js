'use strict';

const { Slot } = require('../protocol/slot');
const wire = require('../protocol/wire_values');

/** @import { Entry } from './key_cache' */
/** @import { State } from './states' */

/**
 * The entries of a list, map or set. Each is a Box, or a value that can't be changed.
 * @typedef {object} Content
 * @property {object} view what handlers get
 * @property {number} size
 * @property {() => () => void} empty removes all entries, and returns a function that undoes it
 * @property {(values: any) => void} replace
 * @property {() => void} undone is called after the changes of a handler were undone
 */

const EXPIRES = 'gstorm.expires.'; // before the name of a state in the values from the host

/** A value that can be changed in place. Between handlers it is only JSON text, so no reference to it outlives one. */
class Box {
  /** @type {unknown} */
  value; // while the handler uses it
  isOpen = false;
  isRemoved = false; // by the handler that uses it

  /** @param {string} text */
  constructor(text) {
    /** What the host has. */
    this.text = text;
    /** What the handler has left. */
    this.next = text;
  }
}

/**
 * The copy of a collection that the process has for one key. A handler changes it in place; a log of the changes becomes the edits for the
 * host, or undoes them. As a put it has the edits of all handlers since the last frame.
 */
class CollectionSlot extends Slot {
  /** @type {Content} */
  #content;
  #expires;
  /** @type {{ edit: () => string | undefined, undo?: () => void }[]} */
  #log = [];
  /** @type {Box[]} */
  #boxes = []; // that the handler uses
  #beganEmpty = false;
  #edits = ''; // of the handler, each after a comma
  #unsent = '';

  /**
   * @param {State} state
   * @param {Entry} entry
   * @param {Record<string, any>} values that the host has for the key
   */
  constructor(state, entry, values) {
    super(state, entry, undefined);
    const Content = state.collection === 'list' ? require('./stored_list').ListContent : require('./stored_map').KeyedContent;
    this.#content = new Content(this, Object.hasOwn(values, state.name) ? values[state.name] : []);
    this.#expires = values[EXPIRES + state.name] ?? Infinity;
    this.value = this.#content.view;
  }

  begin() {
    if (this.#expires < Infinity && this.#expires <= Date.now()) this.#content.empty();
    this.isUsed = true;
    this.#beganEmpty = this.#content.size === 0;
  }

  /**
   * Replaces all entries.
   * @param {unknown} values null or undefined: by none
   */
  replace(values) {
    if (values !== this.value) this.#content.replace(values ?? []);
  }

  /** Finds what the handler has changed. Throws a StateError if JSON can't express a value. */
  check() {
    for (const box of this.#boxes) box.next = box.isRemoved ? 'null' : this.state.values.dump(box.value, this.entry.key);
    this.#edits = '';
    for (const { edit } of this.#log) {
      const text = edit();
      if (text !== undefined) this.#edits += `,${text}`;
    }
  }

  keep() {
    for (const box of this.#boxes) box.text = box.next;
    this.#close();
    if (this.#edits === '') return false;
    if (this.queued === 0) this.#unsent = '';
    this.#unsent += this.#beganEmpty ? `,[]${this.#edits}` : this.#edits;
    if (this.state.ttl !== undefined) this.#expires = Date.now() + Math.floor(1000 * this.state.ttl) - 1; // not after the host
    return true;
  }

  undo() {
    for (const { undo } of this.#log.reverse()) undo?.();
    this.#content.undone();
    this.#close();
  }

  get json() {
    return `[${this.state.json},${this.entry.key},[${this.#unsent.slice(1)}]]`;
  }

  get length() {
    return this.state.json.length + this.entry.key.length + this.#unsent.length;
  }

  // The methods below are for the content.

  /**
   * Logs a change before it is made.
   * @param {() => string | undefined} edit returns it as JSON text, when the handler has ended
   * @param {() => void} [undo]
   */
  record(edit, undo) {
    if (!this.isUsed) throw this.error('it is used after the handler of its tuple has ended: keep a copy instead');
    this.#log.push({ edit, undo });
  }

  /** Removes all entries. */
  clear() {
    if (this.#content.size === 0) return;
    this.record(() => '[]', () => undo());
    const undo = this.#content.empty();
    for (const box of this.#boxes) box.isRemoved = true;
  }

  /**
   * Returns the entry for a value of the handler.
   * @param {unknown} value
   */
  wrap(value) {
    return this.#isFixed(value) ? value : this.#open(new Box(''), value);
  }

  /**
   * Returns the entry for a value from the host.
   * @param {unknown} value
   */
  loaded(value) {
    return this.#isFixed(value) ? value : new Box(wire.dumpOne(value, this.state.name));
  }

  /**
   * Returns the value of an entry.
   * @param {unknown} item
   * @param {(text: string) => string} update returns the edit that gives the entry another value
   */
  unwrap(item, update) {
    if (!(item instanceof Box)) return item;
    if (item.isOpen) return item.value;
    const value = this.state.values.load(item.text, this.entry.key);
    this.record(() => (item.isRemoved || item.next === item.text ? undefined : update(item.next)));
    return this.#open(item, value).value;
  }

  /**
   * Notes that an entry was removed or replaced.
   * @param {unknown} item
   */
  removed(item) {
    if (item instanceof Box && item.isOpen) item.isRemoved = true;
  }

  /**
   * Returns an entry as JSON text, when the handler has ended.
   * @param {unknown} item
   */
  textOf(item) {
    return item instanceof Box ? item.next : wire.dumpOne(item, this.state.name);
  }

  /** @param {string} message */
  error(message) {
    return this.state.values.error(this.entry.key, message);
  }

  /** @param {unknown} value */
  #isFixed(value) {
    return this.state.of === undefined && wire.isPlain(value);
  }

  /**
   * @param {Box} box
   * @param {unknown} value
   */
  #open(box, value) {
    box.value = value;
    box.next = box.text;
    box.isOpen = true;
    this.#boxes.push(box);
    return box;
  }

  #close() {
    for (const box of this.#boxes) {
      box.value = undefined;
      box.isOpen = box.isRemoved = false;
    }
    this.#boxes = [];
    this.#log = [];
    this.isUsed = false;
  }
}

module.exports = { CollectionSlot };
