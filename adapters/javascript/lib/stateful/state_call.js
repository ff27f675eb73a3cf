'use strict';

const { StateError } = require('../errors');

/** @import { BoltRunner } from '../runtime/bolt_runner' */
/** @import { BoltContext } from '../index' */
/** @import { Access, AccessClass } from './state_access' */

/**
 * Adds key, state and timer to the ctx objects.
 * @param {BoltRunner['Call']} Call
 * @param {AccessClass} States
 * @param {boolean} hasTimers
 * @param {() => Access | undefined} current returns the states of the call whose ctx is being made
 * @param {(access: Access, timer: (tupleId: string | number) => string) => void} addTimer gets a change of a timer, as a function
 * that returns its JSON text
 */
function stateCallClass(Call, States, hasTimers, current, addTimer) {
  /** @type {(access: Access, name: string, options: { after: number | null } | null) => void} */
  const setTimer = (access, name, options) => {
    const timer = `[${JSON.stringify(String(name))},${States.textOf(access)}`;
    const after = options?.after ?? null;
    if (after !== null && !(after >= 0))
      throw new StateError(`timer takes { after: seconds }, or null to delete the timer ${name}, and not ${after}`);
    addTimer(access, (tupleId) => (after === null ? `${timer}]` : `${timer},${tupleId},${Math.round(1000 * after)}]`));
  };
  return class extends Call {
    #access = current();

    get key() {
      if (this.#access) return States.keyOf(this.#access);
      throw new StateError('there is a key only where a tuple is handled');
    }

    get state() {
      if (this.#access) return this.#access;
      throw new StateError('state belongs to a key, so it can be used only where a tuple is handled');
    }

    /** @returns {BoltContext['timer']} */
    get timer() {
      const access = this.#access;
      if (!hasTimers) return super.timer;
      if (access) return (name, options) => setTimer(access, name, options);
      throw new StateError('timers belong to a key, so they can be set only where a tuple is handled');
    }
  };
}

module.exports = { stateCallClass };
