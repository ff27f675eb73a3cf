'use strict';

const { BoltRunner } = require('./bolt_runner');
const { checkReturn } = require('../diagnostics/missing_return');
const { returning } = require('./returning');
const dates = require('../types/dates');
const { TimeSlice } = require('./time_slice');
const { idOf } = require('../tuple');

/** @import { BatchBolt } from '../batch_bolt' */
/** @import { Session } from '../protocol/session' */
/** @import { Tuple } from '../tuple' */

/** @typedef {{ key: unknown, tuples: Tuple[] }} Group */
/** @typedef {{ left: number, resolve?: (value?: unknown) => void }} Round groups that became due together; left: those not answered yet */

/** Runs the hooks of a BatchBolt. */
class BatchRunner extends BoltRunner {
  #key;
  #maxSize;
  #maxInFlight;
  #inFlight = 0;
  /** @type {({ group: Group, round: Round } | undefined)[]} */
  #due = []; // groups that wait for their turn, from index #first on
  #first = 0;
  #slice;
  /** @type {Map<string, Group>} */
  #groups = new Map(); // by the key as JSON text

  /**
   * @param {Session} session
   * @param {BatchBolt} bolt
   */
  constructor(session, bolt) {
    super(session, bolt);
    this.#key = bolt.key;
    this.#maxSize = bolt.maxSize;
    this.#maxInFlight = bolt.maxInFlightIn(session.config);
    this.#slice = new TimeSlice(session, () => this.#startDue());
    checkReturn(bolt.key, 'the function key', 'all tuples are one group', bolt.at);
  }

  returningHandler() {
    return returning(this.hooks, 'batch', 2);
  }

  /** @param {Tuple} tuple */
  handle(tuple) {
    let key;
    try {
      key = this.#key.call(this.hooks, tuple);
    } catch (error) {
      return this.failed(error, tuple);
    }
    const text = typeof key === 'object' || typeof key === 'bigint' ? JSON.stringify(key, exact) : JSON.stringify(key);
    let group = this.#groups.get(text);
    if (group === undefined) this.#groups.set(text, (group = { key, tuples: [] }));
    if (group.tuples.push(tuple) < this.#maxSize) return undefined;
    this.#groups.delete(text);
    return this.#enqueue([group]);
  }

  tick() {
    return this.#handleGroups();
  }

  /** Handles all groups now, because the host waits for them. */
  flush() {
    return this.#handleGroups();
  }

  async close() {
    await this.#handleGroups();
    await super.close();
  }

  #handleGroups() {
    const groups = [...this.#groups.values()];
    this.#groups.clear();
    return this.#enqueue(groups);
  }

  /**
   * Handles groups after those that are due already. Returns a promise if that takes longer.
   * @param {Group[]} groups
   */
  #enqueue(groups) {
    /** @type {Round} */
    const round = { left: groups.length };
    for (const group of groups) this.#due.push({ group, round });
    this.#startDue();
    return round.left === 0 ? undefined : new Promise((resolve) => (round.resolve = resolve));
  }

  /** Starts the calls that can run. The time limit of a call counts from here. */
  #startDue() {
    for (let next; (next = this.#due[this.#first]) !== undefined; ) {
      if (this.#inFlight >= this.#maxInFlight || !this.#slice.allowsCall()) return;
      this.#due[this.#first++] = undefined; // frees the tuples
      this.#start(next.group, next.round);
    }
    this.#due = [];
    this.#first = 0;
    this.#slice.end();
  }

  /**
   * @param {Group} group
   * @param {Round} round
   */
  #start(group, round) {
    const end = () => {
      this.#inFlight -= 1;
      round.left -= 1;
      if (round.left === 0) round.resolve?.();
    };
    this.#inFlight += 1;
    const later = this.#handleGroup(group);
    if (!later) return end();
    return later.then(() => {
      end();
      this.#startDue();
    });
  }

  /** @param {Group} group */
  #handleGroup({ key, tuples }) {
    return this.attempt(
      tuples,
      (call) => this.hooks.batch(key, tuples, call),
      (error) => this.#failedAll(error, tuples),
      (result) => {
        this.checkResult(result);
        tuples.forEach((tuple) => this.handled(tuple));
      },
      this.returning,
    );
  }

  /**
   * @param {unknown} error
   * @param {Tuple[]} tuples
   */
  #failedAll(error, tuples) {
    this.session.error(error, { tupleId: tuples.length === 1 ? String(idOf(tuples[0])) : undefined, batch: tuples.map(idOf) });
    tuples.forEach((tuple) => this.collector.fail(tuple));
  }
}

/**
 * Has JSON.stringify write a BigInt, and all digits of a Date.
 * @this {Record<string, unknown>}
 * @param {string} name
 * @param {unknown} value
 */
function exact(name, value) {
  const original = this[name];
  if (original instanceof Date) return dates.textOf(original);
  return typeof value === 'bigint' ? { bigint: String(value) } : value;
}

module.exports = { BatchRunner };
