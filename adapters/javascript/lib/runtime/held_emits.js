'use strict';

const { isPlain } = require('../protocol/wire_values');

/** @import { Head } from '../protocol/batch_frame' */
/** @import { Session } from '../protocol/session' */

// The usual length of a value that is no string.
const NUMBER_LENGTH = 8;

/** @typedef {{ stream: string | undefined, task: number | undefined, head: Head, values: unknown[] | string, next?: HeldEmit }} HeldEmit */

/**
 * Keeps emits until the function that makes them has ended, so that they can be sent together with what else comes of it, or not at all.
 * A Collector calls it instead of the session.
 */
class HeldEmits {
  #session;
  #onFirst;
  // This is a linked list because most handlers emit one tuple, and an array for each handler would take longer.
  /** @type {HeldEmit | undefined} */
  #first;
  /** @type {HeldEmit | undefined} */
  #last;
  #length = 0;
  /** Whether emits are kept. Otherwise they are sent. */
  holds = true;

  /**
   * @param {Session} session
   * @param {() => void} [onFirst] called when there was no emit before
   */
  constructor(session, onFirst = () => {}) {
    this.#session = session;
    this.#onFirst = onFirst;
  }

  /**
   * See BatchFrame.emit. It copies the values, because the function may change the array later.
   * @param {string | undefined} stream
   * @param {number | undefined} task
   * @param {Head} head
   * @param {unknown[] | string} values
   */
  emit(stream, task, head, values) {
    if (!this.holds) return this.#session.emit(stream, task, head, values);
    const kept = typeof values === 'string' ? values : copyOf(values);
    if (kept === undefined) return false;
    this.#length += lengthOf(kept);
    const emit = { stream, task, head, values: kept, next: undefined };
    if (this.#last === undefined) {
      this.#first = emit;
      this.#onFirst();
    } else {
      this.#last.next = emit;
    }
    this.#last = emit;
    return true;
  }

  /** See BatchFrame.emitNext. */
  emitNext() {
    return false;
  }

  get isEmpty() {
    return this.#first === undefined;
  }

  /** The approximate length of the values as JSON text. */
  get length() {
    return this.#length;
  }

  /** Returns the first emit, which leads to the others, and forgets them. */
  take() {
    const first = this.#first;
    this.#first = this.#last = undefined;
    this.#length = 0;
    return first;
  }
}

/**
 * Returns a copy of the values of a tuple, or undefined if one of them can be changed in place.
 * @param {unknown[]} values
 */
function copyOf(values) {
  const copy = values.slice();
  for (let i = 0; i < copy.length; i++) if (!isPlain(copy[i])) return undefined;
  return copy;
}

/** @param {unknown[] | string} values */
function lengthOf(values) {
  if (typeof values === 'string') return values.length;
  let length = 0;
  for (const value of values) length += typeof value === 'string' ? value.length + 3 : NUMBER_LENGTH;
  return length;
}

module.exports = { HeldEmits };
