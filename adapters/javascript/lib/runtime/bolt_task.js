'use strict';

const { Batch, Block } = require('../protocol/batch');
const { Task } = require('./task');

/** @import { Source } from '../protocol/batch' */
/** @import { Message } from '../protocol/inbox' */
/** @import { Runner } from './task' */

/**
 * @typedef {object} Executing
 * @property {number} concurrency how many calls of execute may be running
 * @property {(id: string | number, values: unknown[], source: Source) => unknown} execute handles a tuple; the result is a promise if that
 * takes longer
 * @property {(rows: unknown[][], source: Source) => Promise<void> | undefined} [load] gets what the tuples of a frame need. If it returns a
 * promise, it is called again after that
 * @property {(block: Block) => unknown} [compute] see BlockRunner
 * @property {() => unknown} [flush] handles what the component gathers; the result is as that of execute
 * @property {(id: number) => void} [resume] says that the host holds back the tuples that follow the failed ones up to an id
 */

/**
 * Runs a bolt.
 * @extends {Task<Runner & Executing>}
 */
class BoltTask extends Task {
  #running = 0; // asynchronous handlers
  #next = 0; // index of the next tuple in the current batch

  hasRoom() {
    return this.#running < this.runner.concurrency;
  }

  isIdle() {
    return this.#running === 0;
  }

  holdBack() {
    this.session.pause();
  }

  /**
   * @param {Message} message
   * @param {boolean} isLast
   */
  handle(message, isLast) {
    if (message instanceof Batch) return this.#handleBatch(message, isLast);
    if (message instanceof Block) {
      const later = this.runner.compute?.(message);
      if (later !== undefined) this.#follow(later);
      return later === undefined;
    }
    this.session.betweenHandlers(isLast);
    if ('command' in message) {
      const later = message.command === 'resume' ? this.runner.resume?.(Number(message.id)) : this.runner.flush?.();
      if (later !== undefined) this.#follow(later);
    } else {
      this.#execute(message.id, message.tuple, message);
    }
    return true;
  }

  /**
   * @param {Batch} batch
   * @param {boolean} isLast
   */
  #handleBatch({ first, rows, source }, isLast) {
    const loading = this.#next === 0 ? this.runner.load?.(rows, source) : undefined;
    if (loading !== undefined) {
      this.#follow(loading);
      return false;
    }
    while (this.#next < rows.length) {
      if (!this.hasRoom()) return false;
      const at = this.#next++;
      this.session.betweenHandlers(isLast && this.#next === rows.length);
      this.#execute(first + at, rows[at], source);
    }
    this.#next = 0;
    return true;
  }

  /**
   * @param {string | number} id
   * @param {unknown[]} values
   * @param {Source} source
   */
  #execute(id, values, source) {
    const later = this.runner.execute(id, values, source);
    if (later !== undefined) this.#follow(later);
  }

  /** @param {any} later a promise, or the result of CallLimit.watch */
  #follow(later) {
    this.#running += 1;
    const handler = this.session.handlerBegins();
    later.then(() => {
      this.session.handlerEnds(handler);
      this.#running -= 1;
      this.work();
    });
  }
}

module.exports = { BoltTask };
