'use strict';

const { CallTimeoutError } = require('../errors');

/** @import { Session } from '../protocol/session' */

// The longest time between two checks while calls are in flight.
const CHECK_MS = 250;

// The keys are symbols, because the objects that have them are the ctx of handlers.
/** True for a call that has exceeded the limit. Its emits are ignored. */
const IS_ABANDONED = Symbol('isAbandoned');
/** True for a call that only waits for its turn, so that the limit no longer applies to it. */
const IS_WAITING = Symbol('isWaiting');
/** A function that is called when the call is abandoned. */
const ON_ABANDON = Symbol('onAbandon');

/** @typedef {{ [IS_ABANDONED]?: boolean, [IS_WAITING]?: boolean, [ON_ABANDON]?: () => void }} Limited */

/** A call in flight, and a node of CallLimit's list. It stands in for a promise, because one more for each call would take too long. */
class Flight {
  /** @type {Flight} */
  older = this;
  /** @type {Flight} */
  newer = this;
  seen = 0; // when a check first saw it, by performance.now
  #hasEnded = false;
  /** @type {(() => void) | undefined} */
  #onEnd;

  /**
   * @param {Limited} call
   * @param {(error: unknown) => void} failed
   */
  constructor(call, failed) {
    this.call = call;
    this.failed = failed;
  }

  /**
   * Has one function called when the call has been answered.
   * @param {() => void} onEnd
   */
  then(onEnd) {
    if (this.#hasEnded) onEnd();
    else this.#onEnd = onEnd;
  }

  end() {
    this.#hasEnded = true;
    this.#onEnd?.();
  }

  /** @param {Flight} head of the list */
  append(head) {
    this.older = head.older;
    this.newer = head;
    head.older.newer = this;
    head.older = this;
  }

  remove() {
    this.older.newer = this.newer;
    this.newer.older = this.older;
  }
}

/**
 * Fails the calls of asynchronous handlers that take too long. A promise can't be cancelled, so the call is abandoned: it continues, and
 * its result is ignored. A call's time counts from the first periodic check that sees it, so that calls need not read the clock.
 */
class CallLimit {
  #session;
  #secs;
  #handler;
  #advice;
  #head = new Flight({}, () => {}); // of a circular list, which continues with the oldest call
  #isCheckDue = false;

  /**
   * @param {Session} session
   * @param {() => Function | undefined} handler returns the function that errors point to
   * @param {string} advice the end of the message of a timeout
   */
  constructor(session, handler, advice) {
    this.#session = session;
    this.#secs = session.isClassic ? Infinity : session.callLimit; // Storm finds a call that hangs by its heartbeats
    this.#handler = handler;
    this.#advice = advice;
  }

  /**
   * Calls done or failed when a promise settles, or failed with a CallTimeoutError when the limit passes first. The result can be awaited
   * once, and resolves after that.
   * @param {Promise<unknown>} later
   * @param {Limited} call the ctx of the handler
   * @param {(result: unknown) => void} done
   * @param {(error: unknown) => void} failed
   */
  watch(later, call, done, failed) {
    const flight = new Flight(call, failed);
    flight.append(this.#head);
    if (!this.#isCheckDue) this.#checkSoon();
    later.then(
      (result) => this.#settle(flight, done, result),
      (error) => this.#settle(flight, failed, error),
    );
    return flight;
  }

  /**
   * @param {Flight} flight
   * @param {(outcome: unknown) => void} answer
   * @param {unknown} outcome
   */
  #settle(flight, answer, outcome) {
    if (flight.call[IS_ABANDONED]) {
      this.#session.abandonedCalls -= 1;
      return;
    }
    flight.remove();
    answer(outcome);
    flight.end();
  }

  #checkSoon() {
    this.#isCheckDue = true;
    if (this.#secs < Infinity) setTimeout(() => this.#check(), Math.min(CHECK_MS, (1000 * this.#secs) / 10)).unref();
  }

  #check() {
    const now = performance.now();
    const overdue = [];
    for (let flight = this.#head.newer; flight !== this.#head; flight = flight.newer) {
      flight.seen ||= now;
      if (now - flight.seen >= 1000 * this.#secs && !flight.call[IS_WAITING]) overdue.push(flight);
    }
    for (const flight of overdue) this.#abandon(flight);
    this.#isCheckDue = false;
    if (this.#head.newer !== this.#head) this.#checkSoon();
  }

  /** @param {Flight} flight */
  #abandon(flight) {
    flight.remove();
    flight.call[IS_ABANDONED] = true;
    this.#session.abandonedCalls += 1;
    flight.call[ON_ABANDON]?.();
    const error = new CallTimeoutError(
      `the call took longer than ${this.#secs}s: if it needs more time, raise topology.subprocess.timeout.secs${this.#advice}`,
    );
    const handler = this.#handler();
    error.at = handler && require('../diagnostics/code_place').of(handler);
    flight.failed(error);
    flight.end();
  }
}

module.exports = { CallLimit, IS_ABANDONED, IS_WAITING, ON_ABANDON };
