'use strict';

const { Task } = require('./task');
const { isThenable } = require('./thenable');

/** @import { Command, Message } from '../protocol/inbox' */
/** @import { Runner } from './task' */

/** @typedef {PromiseLike<unknown> | { then(resolve: () => void, reject: (error: unknown) => void): unknown }} Later */
/**
 * What obeys the host's commands. Each function may return a promise; next may return another object with then.
 * @typedef {object} Obeying
 * @property {() => unknown} next
 * @property {(id: string) => unknown} ack
 * @property {(id: string) => unknown} fail
 * @property {() => unknown} activate
 * @property {() => unknown} deactivate
 * @property {(position: unknown) => unknown} [seek]
 * @property {() => void} [settle] called before each answer
 * @property {number} emitted the number of tuples emitted so far
 * @property {() => boolean} takeFinished reports whether the spout has finished since the last call
 */

// How long to ask the spout for more tuples before the host can send the next acks.
const TURN_MS = 5;
// Looking at the clock takes as long as a small function next. So it is done once for so many calls, while these take less than QUICK_MS
// together.
const STRIDE = 8;
const QUICK_MS = 0.1;

/**
 * Runs a spout. It handles one command at a time.
 * @extends {Task<Runner & Obeying>}
 */
class SpoutTask extends Task {
  #busy = false;
  /** @type {Generator<Later, void, void> | undefined} */
  #steps; // of the current command; yields what has to be awaited
  #active = false;
  #failed = false; // the last command
  #finished = false; // the runner has finished during the current command
  #atEnd = false; // it has finished, and the host asks on, because it can't be told

  hasRoom() {
    return !this.#busy;
  }

  isIdle() {
    return !this.#busy;
  }

  /** Nothing to do: the host waits for the answer before it sends more. */
  holdBack() {}

  /**
   * @param {Message} message
   * @param {boolean} isLast
   */
  handle(message, isLast) {
    const command = /** @type {Command} */ (message); // spouts get no tuples
    this.session.betweenHandlers(isLast);
    this.#busy = true;
    this.#steps = command.n === undefined ? this.#single(command) : this.#several(command, command.n);
    this.#proceed();
    return true;
  }

  /** Runs steps until one has to be awaited, or all are done. */
  #proceed() {
    const step = this.#steps?.next();
    if (step?.value) {
      step.value.then(this.#resume, this.#resumeAfterError);
      return;
    }
    this.#busy = false;
    this.#answer();
  }

  #resume = () => {
    this.#proceed();
    if (!this.#busy) this.work();
  };

  /** @param {unknown} error */
  #resumeAfterError = (error) => {
    this.#fail(error);
    this.#resume();
  };

  #answer() {
    this.runner.settle?.();
    if (this.#finished || this.runner.takeFinished()) {
      this.#atEnd = this.session.isClassic;
      this.session.finished();
    }
    this.#finished = false;
    this.session.answer();
  }

  /** @param {Command} command */
  *#single({ command, id, position }) {
    const later = command === 'seek' ? this.#seek(position) : this.#obey(command, id);
    if (later !== undefined) yield later;
  }

  /**
   * The steps of a next that asks for n tuples and brings acks and fails. A spout that has finished is asked again after a fail, because it
   * may emit the tuple again.
   * @param {Command} command
   * @param {number} n
   */
  *#several({ acks = [], fails = [] }, n) {
    let later;
    for (const id of acks) if ((later = this.#obey('ack', id)) !== undefined) yield later;
    for (const id of fails) {
      this.runner.takeFinished();
      if ((later = this.#obey('fail', id)) !== undefined) yield later;
    }
    this.#finished = this.runner.takeFinished();
    const limit = this.runner.emitted + n;
    let looked = performance.now();
    const deadline = looked + TURN_MS;
    for (let before, calls = 1; !this.#finished && this.runner.emitted < limit; ) {
      before = this.runner.emitted;
      if ((later = this.#obey('next', '')) !== undefined) yield later;
      this.#finished = this.runner.takeFinished();
      if (this.#failed || this.runner.emitted === before) return;
      if (later === undefined && --calls > 0) continue;
      const now = performance.now();
      if (now > deadline) return;
      calls = now - looked < QUICK_MS ? STRIDE : 1;
      looked = now;
    }
  }

  /**
   * Carries out a command and reports its error. Returns what has to be awaited, if anything.
   * @param {string} command
   * @param {string} id
   * @returns {Later | undefined}
   */
  #obey(command, id) {
    this.#failed = false;
    try {
      const later = this.#run(command, id);
      if (!isThenable(later)) return undefined;
      return command === 'next' ? later : Promise.resolve(later); // what user code returns may have another then than promises
    } catch (error) {
      this.#fail(error);
      return undefined;
    }
  }

  /** @param {unknown} error */
  #fail(error) {
    this.#failed = true;
    this.session.errorOutside(error);
  }

  /**
   * @param {string} command
   * @param {string} id
   */
  #run(command, id) {
    switch (command) {
      case 'next':
        return this.#atEnd ? undefined : this.#next();
      case 'ack':
        return this.runner.ack(id);
      case 'fail':
        this.#atEnd = false;
        return this.runner.fail(id);
      case 'activate':
        return this.#activate();
      case 'deactivate':
        this.#active = false;
        return this.runner.deactivate();
      default:
        return undefined;
    }
  }

  /**
   * Ends the process if the spout can't go back, because it would emit what was handled before.
   * @param {unknown} position
   */
  async #seek(position) {
    try {
      await this.runner.seek?.(position);
    } catch (error) {
      this.die(error);
    }
  }

  /** Storm before 1.1 sends no activate before the first next. */
  #next() {
    if (this.#active) return this.runner.next();
    const later = this.#activate();
    return isThenable(later) ? Promise.resolve(later).then(() => this.runner.next()) : this.runner.next();
  }

  #activate() {
    this.#active = true;
    return this.runner.activate();
  }
}

module.exports = { SpoutTask };
