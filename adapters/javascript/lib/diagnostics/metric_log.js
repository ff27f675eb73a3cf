'use strict';

const { LEVELS } = require('../log');

/** @import { Session } from '../protocol/session' */

// The minimum time between two lines.
const EVERY_MS = 60_000;

/**
 * Writes metrics to the log, for hosts without gstorm's extension. Storm ends its whole worker at a metric that no Java code has
 * registered.
 */
class MetricLog {
  #session;
  /** @type {Map<string, unknown>} */
  #values = new Map();
  #changed = false;
  #due = 0;

  /** @param {Session} session */
  constructor(session) {
    this.#session = session;
  }

  /**
   * @param {string} name
   * @param {unknown} value
   * @param {'count' | 'gauge'} type a count is added to those before
   */
  note(name, value, type) {
    this.#values.set(name, type === 'count' ? Number(this.#values.get(name) ?? 0) + Number(value) : value);
    this.#changed = true;
    if (performance.now() >= this.#due) this.write();
  }

  /** Writes all values, if one has changed since the last line. */
  write() {
    if (!this.#changed) return;
    this.#changed = false;
    this.#due = performance.now() + EVERY_MS;
    const values = Array.from(this.#values, ([name, value]) => `${name} ${typeof value === 'object' ? JSON.stringify(value) : value}`);
    this.#session.log(LEVELS.info, `metrics: ${values.join(', ')}`);
  }
}

module.exports = { MetricLog };
