'use strict';

const { BoltRunner } = require('./bolt_runner');
const { returning } = require('./returning');
const { idOf } = require('../tuple');

/** @import { BatchBolt } from '../batch_bolt' */
/** @import { Session } from '../protocol/session' */
/** @import { Tuple } from '../tuple' */

/** @typedef {{ key: unknown, tuples: Tuple[] }} Group */

/** Runs the hooks of a BatchBolt. */
class BatchRunner extends BoltRunner {
  #key;
  #maxSize;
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
    const text = JSON.stringify(key);
    let group = this.#groups.get(text);
    if (group === undefined) this.#groups.set(text, (group = { key, tuples: [] }));
    if (group.tuples.push(tuple) < this.#maxSize) return undefined;
    this.#groups.delete(text);
    return this.#handleGroup(group);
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
    const later = groups.map((group) => this.#handleGroup(group)).filter(Boolean);
    return later.length > 0 ? Promise.all(later) : undefined;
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
    this.session.error(error, { tupleId: tuples.length === 1 ? String(idOf(tuples[0])) : undefined });
    tuples.forEach((tuple) => this.collector.fail(tuple));
  }
}

module.exports = { BatchRunner };
