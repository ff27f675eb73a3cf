'use strict';

const { valuesOf } = require('../tuple');

/** @import { Entry } from './key_cache' */
/** @import { Tuple } from '../tuple' */

// A task reads no more while the tuples that wait for their turn have this weight. A tuple weighs 1, and 1 more for each WEIGHT_BYTES of
// its values.
const MOST_WAITING = 10_000;
const WEIGHT_BYTES = 2048;

/**
 * One call of a handler: about one tuple, or about a batch. While it is gathering, later tuples of the key join it, and it can't start.
 * @typedef {{ tuples: Tuple[], isGathering: boolean, weight: number }} Turn
 */
/**
 * The unanswered calls of one key, oldest first. needs: the number of answers of the host after which the entry has its values.
 * @typedef {{ entry: Entry, needs: number, turns: Turn[] }} Lane
 */

/** The lanes of the keys that have unanswered tuples. Only the first call of a lane runs. */
class Lanes {
  /** @type {Map<string, Lane>} */
  byKey = new Map();
  /**
   * The lanes whose first call can start.
   * @type {Lane[]}
   */
  ready = [];
  #weight = 0;

  /** Whether so many tuples wait that the task must read no more. */
  get isFull() {
    return this.#weight >= MOST_WAITING;
  }

  /**
   * Adds a tuple behind the others of its key.
   * @param {Entry} entry
   * @param {number} needs see Lane
   * @param {Tuple} tuple
   * @param {boolean} gathers whether it waits for closeAll, together with later ones
   * @param {number} most the number of tuples with which a call stops gathering by itself
   */
  add(entry, needs, tuple, gathers, most = Infinity) {
    let lane = this.byKey.get(entry.key);
    if (lane === undefined) this.byKey.set(entry.key, (lane = { entry, needs, turns: [] }));
    let last = lane.turns.at(-1);
    if (last?.isGathering) last.tuples.push(tuple);
    else lane.turns.push((last = { tuples: [tuple], isGathering: gathers, weight: 0 }));
    if (lane.turns.length === 1 && !gathers) {
      this.ready.push(lane);
    } else {
      const weight = 1 + Math.floor(sizeOf(valuesOf(tuple)) / WEIGHT_BYTES);
      last.weight += weight;
      this.#weight += weight;
    }
    if (last.tuples.length >= most) this.#close(lane);
  }

  /** Lets the calls start that gather tuples. */
  closeAll() {
    for (const lane of this.byKey.values()) this.#close(lane);
  }

  /** @param {Lane} lane */
  #close(lane) {
    const last = lane.turns[lane.turns.length - 1];
    if (last.isGathering && lane.turns.length === 1) this.ready.push(lane);
    last.isGathering = false;
  }

  /**
   * Removes the first call of a lane, which has succeeded. The next one waits behind the other ready keys.
   * @param {Lane} lane
   */
  advance(lane) {
    this.#weight -= lane.turns.shift()?.weight ?? 0;
    if (lane.turns.length === 0) this.byKey.delete(lane.entry.key);
    else if (!lane.turns[0].isGathering) this.ready.push(lane);
  }

  /**
   * Removes a lane whose first call has failed. Returns the tuples of all its calls, in order.
   * @param {Lane} lane
   */
  remove(lane) {
    this.byKey.delete(lane.entry.key);
    for (const { weight } of lane.turns) this.#weight -= weight;
    return lane.turns.flatMap(({ tuples }) => tuples);
  }
}

/**
 * Returns about how many bytes a value has.
 * @param {unknown} value
 * @returns {number}
 */
function sizeOf(value) {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length;
  if (typeof value !== 'object' || value === null) return 8;
  return Object.values(value).reduce((sum, member) => sum + sizeOf(member), 8);
}

module.exports = { Lanes };
