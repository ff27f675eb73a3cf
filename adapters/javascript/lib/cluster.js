'use strict';

/** @import { Control } from './describe/control' */

/** The run or cluster that a topology was submitted to. Each promise resolves when gstorm has carried out the command. */
class Cluster {
  #control;

  /** @param {Pick<Control, 'call'>} control */
  constructor(control) {
    this.#control = control;
  }

  /** Ends the run. */
  shutdown() {
    return this.#control.call('shutdown');
  }

  /**
   * Ends a topology.
   * @param {string} name
   * @param {number} [waitSecs] how long to wait for tuples that are being processed
   */
  kill(name, waitSecs) {
    return this.#control.call('kill', { name, wait: waitSecs });
  }

  /**
   * Calls a function of a topology, see docs/guides/functions.md. Resolves to the answer, a text.
   * @param {string} name
   * @param {string} [text] its argument, or JSON with all of them
   */
  async execute(name, text = '') {
    return (await this.#control.call('execute', { name, arguments: text })) ?? '';
  }

  /** @param {string} name */
  activate(name) {
    return this.#control.call('activate', { name });
  }

  /** @param {string} name */
  deactivate(name) {
    return this.#control.call('deactivate', { name });
  }
}

module.exports = { Cluster };
