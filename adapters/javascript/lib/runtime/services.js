'use strict';

const { AsyncLocalStorage, createHook } = require('node:async_hooks');

/** @import { Handle } from './open_handles' */

/**
 * Records the timers, connections, child processes and threads that user code starts before the first tuple. They serve the component, and
 * usually never end by themselves, so Background does not wait for them as for the work of handlers.
 */
class Services {
  #limit = 100; // number of timers at which the ended ones are removed
  #storage = new AsyncLocalStorage();
  /** @type {Set<NodeJS.Timeout>} */
  #timers = new Set();
  /** @type {WeakSet<Handle>} */
  #others = new WeakSet();
  #hook = createHook({
    init: (_id, type, _trigger, resource) => {
      if (type === 'Timeout' && this.#storage.getStore()) this.#add(/** @type {NodeJS.Timeout} */ (resource));
    },
  });

  constructor() {
    this.#hook.enable();
    process.on('worker', this.#record);
  }

  /**
   * Runs code whose timers are services, and the timers that these start later.
   * @template T
   * @param {() => T} code
   */
  run(code) {
    return this.#storage.run(true, code);
  }

  /** To be called when the component has opened. */
  opened() {
    for (const handle of process._getActiveHandles()) this.#record(handle);
    process.off('worker', this.#record);
    // A timer may start the next one, which must be recorded. Without such timers the hook is removed, because it is slow.
    if (this.timers().some((timer) => timer._repeat === null)) return;
    this.#hook.disable();
    this.#storage.disable();
  }

  /** Returns the timers that keep the process alive. */
  timers() {
    for (const timer of this.#timers) if (timer._destroyed) this.#timers.delete(timer);
    return [...this.#timers].filter((timer) => timer.hasRef());
  }

  /** @param {Handle} handle */
  has(handle) {
    return this.#others.has(handle);
  }

  /** @param {NodeJS.Timeout} timer */
  #add(timer) {
    this.#timers.add(timer);
    if (this.#timers.size > this.#limit) this.#limit = 2 * this.timers().length + 100;
  }

  /** @param {Handle} handle */
  #record = (handle) => {
    this.#others.add(handle);
  };
}

module.exports = { Services };
