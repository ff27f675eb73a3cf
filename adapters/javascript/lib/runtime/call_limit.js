'use strict';

const { CallTimeoutError } = require('../errors');

/** @import { Session } from '../protocol/session' */

// The longest delay that setTimeout accepts.
const LONGEST_MS = 2 ** 31 - 1;

// The keys are symbols, because the objects that have them are the ctx of handlers.
/** True for a call that has exceeded the limit. Its emits are ignored. */
const IS_ABANDONED = Symbol('isAbandoned');
/** True for a call that only waits for its turn, so that the limit no longer applies to it. */
const IS_WAITING = Symbol('isWaiting');
/** A function that is called when the call is abandoned. */
const ON_ABANDON = Symbol('onAbandon');

/** @typedef {{ [IS_ABANDONED]?: boolean, [IS_WAITING]?: boolean, [ON_ABANDON]?: () => void }} Limited */
/** @typedef {{ call: Limited, due: number, fail: (error: unknown) => void }} Flight a call in flight; due is by performance.now */

/**
 * Fails the calls of asynchronous handlers that take too long. A promise can't be cancelled, so the call is abandoned: it continues, and
 * its result is ignored. All calls share one timer.
 */
class CallLimit {
  #session;
  #secs;
  #handler;
  /** @type {Set<Flight>} */
  #flights = new Set(); // oldest first
  #isCheckDue = false;

  /**
   * @param {Session} session
   * @param {() => Function | undefined} handler returns the function that errors point to
   */
  constructor(session, handler) {
    this.#session = session;
    this.#secs = session.callLimit;
    this.#handler = handler;
  }

  /**
   * Returns a promise that settles like the given one, or is rejected with a CallTimeoutError when the limit passes.
   * @template T
   * @param {Promise<T>} later
   * @param {Limited} call the ctx of the handler
   * @returns {Promise<T>}
   */
  watch(later, call) {
    if (this.#secs === Infinity) return later;
    return new Promise((resolve, reject) => {
      const flight = { call, due: performance.now() + 1000 * this.#secs, fail: reject };
      this.#flights.add(flight);
      if (!this.#isCheckDue) this.#checkAfter(1000 * this.#secs);
      later.then(
        (result) => {
          this.#end(flight);
          resolve(result);
        },
        (error) => {
          this.#end(flight);
          reject(error);
        },
      );
    });
  }

  /** @param {Flight} flight */
  #end(flight) {
    if (!this.#flights.delete(flight) && flight.call[IS_ABANDONED]) this.#session.abandonedCalls -= 1;
  }

  /** @param {number} ms */
  #checkAfter(ms) {
    this.#isCheckDue = true;
    setTimeout(() => this.#check(), Math.min(ms, LONGEST_MS)).unref();
  }

  #check() {
    this.#isCheckDue = false;
    const now = performance.now();
    for (const flight of this.#flights) {
      if (flight.due > now) return this.#checkAfter(flight.due - now);
      this.#flights.delete(flight);
      if (!flight.call[IS_WAITING]) this.#abandon(flight);
    }
    return undefined;
  }

  /** @param {Flight} flight */
  #abandon({ call, fail }) {
    call[IS_ABANDONED] = true;
    this.#session.abandonedCalls += 1;
    call[ON_ABANDON]?.();
    const error = new CallTimeoutError(
      `the call took longer than ${this.#secs}s: if it needs more time, raise topology.subprocess.timeout.secs`,
    );
    const handler = this.#handler();
    error.at = handler && require('../diagnostics/code_place').of(handler);
    fail(error);
  }
}

module.exports = { CallLimit, IS_ABANDONED, IS_WAITING, ON_ABANDON };
