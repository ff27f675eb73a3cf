'use strict';

// The distance between the first numbers of processes with consecutive process ids. All numbers have less than 16 digits, because longer
// ones would have the host's messages read in a slower way: see big_integers.js.
const NUMBERS = 2 ** 31;
const PROCESSES = 2 ** 18;

/**
 * The message ids of a spout's pending tuples, by the numbers that the host knows them by. The numbers of two processes of a task differ,
 * so that an answer to an earlier process is recognized.
 *
 * A number's place in the lists is its remainder. A tuple that is pending for so long that a later one needs its place moves to a Map.
 * There are only few in it, because the lists grow. V8 replaces the table of a Map after a certain number of insertions and deletions, and
 * the old tables, with everything in them, would stay in memory for long.
 */
class MessageIds {
  #before = (process.pid % PROCESSES) * NUMBERS; // the first number
  #last = 0; // counts the tuples
  /** @type {number[]} */
  #counts = new Array(1024).fill(0); // 0: the place is free
  /** @type {unknown[]} */
  #ids = new Array(1024).fill(undefined);
  /** @type {Map<number, unknown>} */
  #late = new Map();

  /**
   * Adds an id and returns its number.
   * @param {unknown} id not undefined
   */
  add(id) {
    const count = ++this.#last;
    let place = count & (this.#counts.length - 1);
    while (this.#counts[place] !== 0) {
      this.#moveAway(place);
      place = count & (this.#counts.length - 1);
    }
    this.#counts[place] = count;
    this.#ids[place] = id;
    return this.#before + count;
  }

  /**
   * Removes the id with this number and returns it; undefined if there is none.
   * @param {unknown} number may also be a text
   */
  take(number) {
    const count = Number(number) - this.#before;
    const place = count & (this.#counts.length - 1);
    if (this.#counts[place] !== count) return this.#late.size > 0 ? this.#takeLate(count) : undefined;
    const id = this.#ids[place];
    this.#counts[place] = 0;
    this.#ids[place] = undefined;
    return id;
  }

  /** @param {number} place */
  #moveAway(place) {
    this.#late.set(this.#counts[place], this.#ids[place]);
    this.#counts[place] = 0;
    this.#ids[place] = undefined;
    if (this.#late.size > this.#counts.length / 2) this.#grow();
  }

  #grow() {
    const [counts, ids, late] = [this.#counts, this.#ids, this.#late];
    this.#counts = new Array(2 * counts.length).fill(0);
    this.#ids = new Array(2 * counts.length).fill(undefined);
    this.#late = new Map();
    counts.forEach((count, place) => late.set(count, ids[place]));
    late.delete(0); // free places
    for (const [count, id] of late) {
      const place = count & (this.#counts.length - 1);
      if (this.#counts[place] !== 0) this.#late.set(count, id);
      else [this.#counts[place], this.#ids[place]] = [count, id];
    }
  }

  /** @param {number} count */
  #takeLate(count) {
    const id = this.#late.get(count);
    this.#late.delete(count);
    return id;
  }
}

module.exports = { MessageIds };
