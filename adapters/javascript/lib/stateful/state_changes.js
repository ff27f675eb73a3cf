'use strict';

const { EmitError, StateError } = require('../errors');
const { isFixed } = require('../protocol/slot');
const wire = require('../protocol/wire_values');

/** @import { Session } from '../protocol/session' */
/** @import { Slot } from '../protocol/slot' */

/** The values that a handler has used, and what it has changed. */
class StateChanges {
  /** @type {Slot[]} */
  #used = [];
  /** @type {string | undefined} */
  #timers; // that the handler has set, as JSON texts with commas between them

  /** @param {string} timer as JSON text */
  setTimer(timer) {
    this.#timers = this.#timers === undefined ? timer : `${this.#timers},${timer}`;
  }

  /**
   * Returns the value, which is made if there is none, or null.
   * @param {Slot} slot
   */
  read(slot) {
    if (!slot.isUsed) this.#use(slot);
    if (slot.value === undefined) {
      const made = slot.state.make() ?? null;
      if (made === null) return null;
      this.write(slot, made);
    }
    return slot.value;
  }

  /**
   * @param {Slot} slot
   * @param {unknown} value null or undefined: there is no value any more
   */
  write(slot, value) {
    if (!slot.isUsed) this.#use(slot);
    slot.isChanged = true;
    slot.value = value ?? undefined;
  }

  /** Finds the values that were changed in place. Throws a StateError if JSON can't express a value. */
  check() {
    for (const slot of this.#used) {
      if (isFixed(slot.value)) continue;
      slot.next = textOf(slot);
      if (slot.next !== slot.text) slot.isChanged = true;
    }
  }

  /**
   * Ends a handler that has succeeded, and sends what it has changed.
   * @param {Pick<Session, 'put' | 'timer'>} session
   */
  keep(session) {
    for (const slot of this.#used) if (slot.keep()) session.put(slot);
    if (this.#timers !== undefined) session.timer(this.#timers);
    this.#clear();
  }

  /** Makes the values what they were before the handler. */
  undo() {
    for (const slot of this.#used) slot.undo();
    this.#clear();
  }

  /** Removes the elements one by one, which is faster than to set the length of the array. */
  #clear() {
    this.#timers = undefined;
    while (this.#used.length > 0) this.#used.pop();
  }

  /** @param {Slot} slot */
  #use(slot) {
    slot.begin();
    this.#used.push(slot);
  }
}

/**
 * Returns a value as JSON text.
 * @param {Slot} slot
 */
function textOf({ value, text: before, state, entry }) {
  let text;
  try {
    text = wire.dumpOne(value, state.name);
  } catch (error) {
    if (!(error instanceof EmitError)) throw error;
    throw new StateError(`state ${state.name} of key ${entry.key}: ${error.message}`);
  }
  if (text === before || state.unchecked === 0) return text;
  state.unchecked -= 1;
  if (isSame(value, wire.load(text))) return text;
  throw new StateError(
    `state ${state.name} of key ${entry.key}: ${require('node:util').inspect(value)} would come back as ${text}. ` +
      'It is kept as JSON: use texts, numbers, booleans, arrays and plain objects',
  );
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

module.exports = { StateChanges };
