'use strict';

/** @import { Session } from '../protocol/session' */

// How long synchronous calls may follow each other before the event loop runs.
const SLICE_MS = 10;

/** Interrupts a series of synchronous calls, so that acks are written and heartbeats are answered, or the host sees one hung call. */
class TimeSlice {
  #session;
  #resume;
  /** @type {number | undefined} */
  #began;
  #isPaused = false;

  /**
   * @param {Session} session
   * @param {() => void} resume continues the series after an interruption
   */
  constructor(session, resume) {
    this.#session = session;
    this.#resume = resume;
  }

  /** Reports whether another call may start now. If not, resume is called after the event loop has run. */
  allowsCall() {
    if (this.#isPaused) return false;
    const now = performance.now();
    this.#began ??= now;
    if (now - this.#began < SLICE_MS) return true;
    this.#isPaused = true;
    this.#session.handlersAdvance();
    // Twice, because the first callback can run before the loop has polled the input.
    setImmediate(() => setImmediate(() => this.#continue()));
    return false;
  }

  /** To be called when no call is running or waiting. */
  end() {
    this.#began = undefined;
  }

  #continue() {
    this.#session.betweenHandlers(true);
    this.#isPaused = false;
    this.#began = undefined;
    this.#resume();
  }
}

module.exports = { TimeSlice };
