'use strict';

const { CutOffError } = require('../errors');
const { LEVELS } = require('../log');

/** @import { Background, Pending } from './background' */
/** @import { Message } from '../protocol/inbox' */
/** @import { Services } from './services' */
/** @import { Session } from '../protocol/session' */

/** @typedef {{ open(): unknown, close(): unknown }} Runner a component at work; both functions may return promises */

// How long close, and work that user code has started, may take after a SIGTERM. gstorm sends SIGKILL after 5 seconds.
const CLOSE_MS = 4000;
// How long that work may take after a SIGTERM if the input had ended before.
const LAST_MS = 100;
// Not 0, which would mean that a spout has finished.
const TERMINATED = 128 + 15;
// How often to check whether the host was killed. Without that, a promise that never settles would keep the process for ever.
const ORPHAN_MS = 2000;

/**
 * Runs a component from the handshake to the end of the input, as the receiver of the session. BoltTask and SpoutTask derive from it.
 * @template {Runner} R
 */
class Task {
  /** @type {Message[]} */
  #queue = []; // messages that are not handled yet, from index #first on
  #first = 0;
  #opened = false;
  #ended = false; // the input
  #closing = false;
  #closed = false; // the component
  #settled = false; // background work has ended, or was reported as lost
  #terminated = false;
  #parent = process.ppid;
  /** @type {NodeJS.Timeout | undefined} */
  #orphanTimer;
  #services;
  #background;

  /**
   * @param {Session} session
   * @param {{ newRunner(session: Session): R }} component
   * @param {Services} services has watched the user's file while it was loaded
   * @param {Background} background
   */
  constructor(session, component, services, background) {
    this.session = session;
    this.runner = component.newRunner(session);
    this.#services = services;
    this.#background = background;
  }

  /** Runs until the process exits. To be called after the handshake. */
  async run() {
    this.session.receive(this);
    process.on('uncaughtException', (error) => this.die(error)); // also gets rejections that nobody handles
    process.on('SIGTERM', () => this.#terminate());
    try {
      const opening = this.session.handlerBegins();
      await this.#services.run(() => this.runner.open());
      this.#services.opened();
      this.session.handlerEnds(opening);
      this.session.initialized();
      this.#opened = true;
      this.session.watchBackground(() => this.#background.isBusy());
      this.work();
    } catch (error) {
      this.die(error);
    }
  }

  /**
   * Whether another message can be handled now.
   * @abstract
   * @returns {boolean}
   */
  hasRoom() {
    throw new Error('a derived class defines it');
  }

  /**
   * Whether no handler is running.
   * @abstract
   * @returns {boolean}
   */
  isIdle() {
    throw new Error('a derived class defines it');
  }

  /**
   * Called when messages have to wait.
   * @abstract
   */
  holdBack() {}

  /**
   * Handles a message. Returns false if a part of it has to wait; then it is called again with the same message.
   * @abstract
   * @param {Message} _message
   * @param {boolean} _isLast no further message has arrived yet
   * @returns {boolean}
   */
  handle(_message, _isLast) {
    throw new Error('a derived class defines it');
  }

  /**
   * Called by the session.
   * @param {Message} message
   * @param {boolean} isLast no further message has arrived yet
   */
  message(message, isLast) {
    this.#queue.push(message);
    if (this.#opened && this.waiting === 1 && this.hasRoom()) this.#handleFirst(isLast);
    if (isLast && this.waiting > 0) this.holdBack();
  }

  /** Called by the session: there is no more input. */
  end() {
    this.#ended = true;
    this.#watchParent();
    process.on('beforeExit', this.#onDeadlock);
    setImmediate(() => this.#closeIfDone()); // so that a signal that has arrived too is handled first
  }

  /** Called by the session: the host reads no more output. */
  hangup() {
    this.#close(0);
  }

  /** The number of messages in the queue. */
  get waiting() {
    return this.#queue.length - this.#first;
  }

  /** Handles the messages in the queue while there is room. To be called whenever a handler has ended. */
  work() {
    while (this.waiting > 0 && this.hasRoom()) {
      this.#handleFirst(this.waiting === 1);
    }
    if (this.waiting === 0 && !this.#ended) this.session.resume();
    this.#closeIfDone();
  }

  /**
   * Reports an error and exits.
   * @param {unknown} error
   */
  die(error) {
    this.session.errorOutside(error);
    process.exit(1); // the exit listener of TaskProcess writes the report
  }

  /** @param {boolean} isLast */
  #handleFirst(isLast) {
    if (!this.handle(this.#queue[this.#first], isLast)) return;
    this.#first += 1;
    if (this.waiting > 0) return;
    this.#queue = [];
    this.#first = 0;
  }

  #closeIfDone() {
    if (this.#ended && this.#opened && this.waiting === 0 && this.isIdle()) this.#close(0);
  }

  /** @param {number} status */
  async #close(status) {
    if (this.#closing) return;
    this.#closing = true;
    try {
      if (this.#opened) await this.runner.close();
      await this.#finishBackground();
      this.#settled = true;
      if (status === 0 && !this.#terminated) this.session.done();
      process.exit(this.#terminated ? TERMINATED : status);
    } catch (error) {
      this.die(error);
    }
  }

  /** Ends the process if the host was killed, because a killed host can't end it. */
  #watchParent() {
    this.#orphanTimer ??= setInterval(() => process.ppid === this.#parent || process.exit(1), ORPHAN_MS).unref();
  }

  /** Waits for work that user code has started. */
  async #finishBackground() {
    this.#closed = true;
    process.off('beforeExit', this.#onDeadlock);
    this.session.closeInput();
    this.#watchParent();
    if (this.#terminated && this.#ended) setTimeout(() => this.#cutOff(), LAST_MS).unref();
    const left = await this.#background.finished(({ names }) => this.session.waitsFor(names), () => this.session.abandonedCalls);
    if (left.length > 0)
      this.session.log(LEVELS.warn, `left open at the end: ${left.join(', ')}. What is closed in close() is not waited for`);
  }

  /** The event loop is empty, but a promise is still awaited. The host fails the tuples without an answer. */
  #onDeadlock = () => {
    const what = !this.#opened ? 'the start' : this.#closing ? 'close' : 'a handler';
    this.session.error(new CutOffError(`cut off at the end: ${what} waits for a promise that nothing can settle any more`));
    if (!this.#opened || this.#closing) process.exit(1);
    this.#close(0);
  };

  #terminate() {
    this.#terminated = true;
    if (this.#ended && this.#closed) this.#cutOff();
    setTimeout(() => this.#cutOff(), CLOSE_MS).unref();
    this.#close(TERMINATED);
  }

  /** Exits because the host waits no longer. */
  #cutOff() {
    this.#reportLost(this.#background.pending());
    process.exit(TERMINATED);
  }

  /** Called by TaskProcess when the process exits, also if user code calls process.exit. Reports work that has not ended. */
  exiting() {
    if (!this.#settled) this.#reportLost(this.#background.unfinished());
  }

  /** @param {Pending} pending */
  #reportLost({ names, pieces }) {
    this.#settled = true;
    if (pieces > 0) this.session.error(new CutOffError(`cut off at the end: ${names}`), { lost: pieces });
  }
}

module.exports = { Task };
