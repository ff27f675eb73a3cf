'use strict';

const tags = require('../types/tags');
const wire = require('./wire_values');

/** @import { Entry } from '../stateful/key_cache' */
/** @import { State } from '../stateful/states' */

// The usual length of a number as text.
const NUMBER_LENGTH = 8;

/**
 * The value of one state of one key. It is also what BatchFrame takes as a put: the value that the last successful handler has left.
 */
class Slot {
  /**
   * The value as handlers see it; undefined if there is none.
   * @type {unknown}
   */
  value;
  /**
   * The JSON text of the value before the current handler. Values that can't be changed in place have none.
   * @type {string | undefined}
   */
  text = undefined;
  /**
   * The same after the current handler.
   * @type {string | undefined}
   */
  next = undefined;
  isUsed = false; // by the current handler
  isChanged = false;
  queued = 0;
  #before; // the value before the current handler if it has no text
  #end;

  /**
   * @param {State} state
   * @param {Entry} entry
   * @param {unknown} value of the host; undefined if there is none
   */
  constructor(state, entry, value) {
    this.state = state;
    this.entry = entry;
    this.value = this.#before = value;
    this.#end = this.#newEnd();
    if (state.of && value !== undefined) [this.text, this.value] = [wire.dumpOne(value, state.name), undefined];
  }

  /** To be called before a handler uses the value. */
  begin() {
    if (this.#end < Infinity && this.#end < Date.now()) this.value = this.#before = this.text = undefined;
    if (this.text === undefined && !isFixed(this.value)) {
      this.text = wire.dumpOne(this.value, this.state.name);
      if (tags.possible(this.text)) this.value = undefined; // it is still as the host has sent it
    }
    if (this.value === undefined && this.text !== undefined) this.value = this.state.values.load(this.text, this.entry.key);
    this.isUsed = true;
  }

  /** To be called when the handler has succeeded. Returns whether it has changed the value. */
  keep() {
    this.isUsed = false;
    if (!this.isChanged) return false;
    this.isChanged = false;
    this.#before = this.value;
    this.text = isFixed(this.value) ? undefined : this.next;
    this.#end = this.#newEnd();
    return true;
  }

  /** Makes the value what it was before the handler. */
  undo() {
    this.isUsed = this.isChanged = false;
    this.value = this.text === undefined ? this.#before : undefined; // begin reads the text
  }

  get json() {
    const head = `[${this.state.json},${this.entry.key}`;
    if (this.text !== undefined) return `${head},${this.text}]`;
    return this.#before === undefined ? `${head}]` : `${head},${wire.dumpOne(this.#before, this.state.name)}]`;
  }

  get length() {
    const content = this.text ?? this.#before;
    return this.state.json.length + this.entry.key.length + (typeof content === 'string' ? content.length : NUMBER_LENGTH);
  }

  #newEnd() {
    return this.state.ttl === undefined ? Infinity : Date.now() + 1000 * this.state.ttl;
  }
}

/**
 * Reports whether a value is none, or one that can't be changed in place and that JSON can express.
 * @param {unknown} value
 */
function isFixed(value) {
  return value === undefined || wire.isPlain(value);
}

module.exports = { Slot, isFixed };
