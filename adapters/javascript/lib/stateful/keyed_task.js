'use strict';

const { BoltTask } = require('../runtime/bolt_task');

/** @import { KeyedRunner } from './keyed_runner' */

/** Runs a bolt with a KeyedRunner, which has a queue for each key and so decides by itself when it has enough tuples. */
class KeyedTask extends BoltTask {
  get #keyed() {
    return /** @type {KeyedRunner} */ (this.runner);
  }

  run() {
    this.#keyed.onChange = () => this.work();
    return super.run();
  }

  hasRoom() {
    return this.#keyed.hasRoom;
  }

  isIdle() {
    return super.isIdle() && this.#keyed.isIdle;
  }
}

module.exports = { KeyedTask };
