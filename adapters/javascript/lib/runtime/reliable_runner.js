'use strict';

const { SpoutRunner } = require('./spout_runner');

/** @import { SpoutEmitOptions } from '../index' */
/** @import { ReliableSpout } from '../reliable_spout' */
/** @import { Session } from '../protocol/session' */

/** @typedef {{ id: unknown, values: unknown[], options?: SpoutEmitOptions, fails: number }} Message */

/** Runs the hooks of a ReliableSpout. */
class ReliableRunner extends SpoutRunner {
  #maxFails;
  /** @type {Message[]} */
  #replays = [];
  #lastId = 0;
  #exhausted = false; // the component has finished

  /**
   * @param {Session} session
   * @param {ReliableSpout} spout
   */
  constructor(session, spout) {
    super(session, spout);
    this.#maxFails = spout.maxFails;
  }

  next() {
    const message = this.#replays.shift();
    if (message !== undefined) return this.#send(message);
    return this.#exhausted ? super.finish() : super.next();
  }

  /**
   * If the component gives an id, its ack and fail get that.
   * @param {unknown[]} values
   * @param {SpoutEmitOptions} [options]
   */
  emit(values, options) {
    return this.#send({ id: options?.id ?? ++this.#lastId, values, options, fails: 0 });
  }

  /** The component's next is not called again. Only failed messages are replayed. */
  finish() {
    this.#exhausted = true;
    super.finish();
  }

  /** Also checks the replays, because messages may have failed since finish was called. */
  takeFinished() {
    return super.takeFinished() && this.#replays.length === 0;
  }

  /** @param {Message} message */
  acked(message) {
    return super.acked(message.id);
  }

  /** @param {Message} message */
  failed(message) {
    message.fails += 1;
    if (message.fails <= this.#maxFails) this.#replays.push(message);
    else this.hooks.giveUp?.call(this.hooks, message.values, this.ctx);
    return super.failed(message.id);
  }

  /** @param {Message} message */
  #send(message) {
    return this.collector.emit(message.values, message.options, message);
  }
}

module.exports = { ReliableRunner };
