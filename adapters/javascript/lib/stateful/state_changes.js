'use strict';

const { CollectionSlot } = require('./collection_slot');
const { isFixed } = require('../protocol/slot');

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
    if (slot instanceof CollectionSlot) return slot.replace(value);
    slot.isChanged = true;
    slot.value = value ?? undefined;
  }

  /** Finds the values that were changed in place. Throws a StateError if JSON can't express a value. */
  check() {
    for (const slot of this.#used) {
      if (isFixed(slot.value) && (slot.value === undefined || slot.state.of === undefined)) continue;
      if (slot instanceof CollectionSlot) {
        slot.check();
        continue;
      }
      slot.next = slot.state.values.dump(slot.value, slot.entry.key);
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

module.exports = { StateChanges };
