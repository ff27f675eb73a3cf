'use strict';

const { StateError } = require('../errors');
const { suggestion } = require('../diagnostics/spelling');

/** @import { Entry } from './key_cache' */
/** @import { StateChanges } from './state_changes' */
/** @import { State } from './states' */

// Names that Node and await look up in any object.
const ASKED = ['then', 'toJSON'];

/**
 * What a handler gets as ctx.state. The functions that are no names of states belong to the class.
 * @typedef {Record<string, any>} Access
 * @typedef {object} AccessStatic
 * @property {(access: Access) => unknown} keyOf
 * @property {(access: Access) => string} textOf
 * @property {(access: Access) => void} end
 * @typedef {AccessStatic & (new (entry: Entry, changes: StateChanges) => Access)} AccessClass
 */

/**
 * Makes the class of the objects that handlers get as ctx.state. It has a property for each state. Other names are errors.
 * @param {State[]} states
 * @returns {AccessClass}
 */
function accessClass(states) {
  class States {
    #entry;
    #changes;
    #isOver = false;

    /**
     * @param {Entry} entry
     * @param {StateChanges} changes of the handler
     */
    constructor(entry, changes) {
      this.#entry = entry;
      this.#changes = changes;
    }

    // These are functions, because a state can have any name.

    /** @param {States} access */
    static keyOf(access) {
      return access.#entry.value;
    }

    /**
     * Returns the key as JSON text.
     * @param {States} access
     */
    static textOf(access) {
      return States.#entryOf(access).key;
    }

    /**
     * To be called when the handler has ended.
     * @param {States} access
     */
    static end(access) {
      access.#isOver = true;
    }

    /**
     * @param {States} access
     * @param {number} index
     */
    static slot(access, index) {
      return States.#entryOf(access).slots[index];
    }

    /** @param {States} access */
    static changesOf(access) {
      return access.#changes;
    }

    /** @param {States} access */
    static #entryOf(access) {
      if (access.#isOver)
        throw new StateError('the handler of the tuple has ended, so its state can not be used any more: await all work that uses it');
      return access.#entry;
    }
  }
  const { slot, changesOf } = States;
  states.forEach(({ name }, i) => {
    Object.defineProperty(States.prototype, name, {
      get() {
        return changesOf(this).read(slot(this, i));
      },
      set(value) {
        changesOf(this).write(slot(this, i), value);
      },
      enumerable: true,
    });
  });
  const names = states.map(({ name }) => name);
  Object.setPrototypeOf(States.prototype, new Proxy(Object.create(Object.prototype), unknownNames(names)));
  return /** @type {any} */ (States);
}

/**
 * @param {string[]} names of the states
 * @returns {ProxyHandler<object>}
 */
function unknownNames(names) {
  /** @param {string | symbol} name */
  const refuse = (name) => {
    throw new StateError(`the bolt has no state ${String(name)}${suggestion(String(name), names)} (declared: ${names.join(', ')})`);
  };
  return {
    get: (base, name) => (typeof name === 'symbol' || name in base || ASKED.includes(name) ? Reflect.get(base, name) : refuse(name)),
    set: (_, name) => refuse(name),
  };
}

module.exports = { accessClass };
