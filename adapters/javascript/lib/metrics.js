'use strict';

/** @import { Session } from './protocol/session' */

/** ctx.metrics. Where Storm runs the component, the log has the values. */
class Metrics {
  #session;

  /** @param {Session} session */
  constructor(session) {
    this.#session = session;
  }

  /**
   * Increases a counter.
   * @param {string} name
   * @param {number} [by]
   */
  inc(name, by = 1) {
    this.#session.metric(name, by, 'count');
  }

  /**
   * Sets the current value.
   * @param {string} name
   * @param {unknown} value
   */
  gauge(name, value) {
    this.#session.metric(name, value, 'gauge');
  }
}

module.exports = { Metrics };
