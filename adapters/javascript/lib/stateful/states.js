'use strict';

const { DefinitionError } = require('../errors');
const { suggestion } = require('../diagnostics/spelling');
const { StateValues } = require('./state_values');

/** @import { CollectionOptions, StateClass, StateDeclaration } from '../index' */

/**
 * A state of a bolt.
 * @typedef {object} State
 * @property {string} name
 * @property {string} json the name as JSON text
 * @property {number} [ttl] the number of seconds without a write after which a value is forgotten
 * @property {() => unknown} make returns the value of a new key; null for none
 * @property {'list' | 'map' | 'set'} [collection] its kind, if it is stored entry by entry
 * @property {StateClass} [of] the class of its values, or of those of its entries
 * @property {StateValues} values
 */

const CONFIG_KEY = 'gstorm.state';
const OPTIONS = ['ttl', 'make', 'of', 'collection'];
const COLLECTIONS = ['list', 'map', 'set'];

/**
 * Returns the states that a bolt declares. An object that declares none is not an error, because a bolt may have a helper of this name.
 * @param {Record<string, StateDeclaration> | undefined} declared
 * @returns {State[]}
 */
function parse(declared) {
  if (typeof declared !== 'object' || declared === null || !Object.values(declared).some(isDeclaration)) return [];
  return Object.entries(declared).map(([name, state]) => parseOne(name, state));
}

/**
 * Returns the configuration of a bolt with these states.
 * @param {State[]} states
 */
function config(states) {
  const options = states.map(({ name, ttl, collection }) => [name, { ...(ttl && { ttl }), ...(collection && { collection }) }]);
  return { [CONFIG_KEY]: Object.fromEntries(options) };
}

/**
 * @param {string} name
 * @param {StateDeclaration} state
 * @returns {State}
 */
function parseOne(name, state) {
  if (!isDeclaration(state))
    throw new DefinitionError(`state ${name} has to be a function that returns the value of a new key, or { ttl: seconds, make: function }`);
  if (typeof state === 'function') return parseOne(name, { make: state });
  const unknown = Object.keys(state).find((option) => !OPTIONS.includes(option));
  if (unknown !== undefined) throw new DefinitionError(`unknown option ${unknown} of state ${name}${suggestion(unknown, OPTIONS)}`);
  const { ttl, make = () => null, of, collection } = state;
  if (ttl !== undefined && !(ttl > 0)) throw new DefinitionError(`the ttl of state ${name} has to be a number of seconds, it is ${ttl}`);
  if (typeof make !== 'function') throw new DefinitionError(`make of state ${name} has to be a function`);
  if (collection !== undefined && !COLLECTIONS.includes(collection))
    throw new DefinitionError(`collection of state ${name} has to be list, map or set, it is ${collection}`);
  if (collection && state.make) throw new DefinitionError(`state ${name} is a ${collection}, which begins empty: leave out make`);
  if (collection === 'set' && of) throw new DefinitionError(`state ${name} is a set, which has only strings and integers: leave out of`);
  if (of !== undefined && !(typeof of?.fromState === 'function' && typeof of.prototype?.toState === 'function'))
    throw new DefinitionError(`state ${name}: the option of takes a class with a method toState and a static method fromState`);
  return { name, json: JSON.stringify(name), ttl, make, of, collection, values: new StateValues(name, of) };
}

/** @param {unknown} state */
function isDeclaration(state) {
  return typeof state === 'function' || (typeof state === 'object' && state !== null && OPTIONS.some((option) => option in state));
}

/** @param {CollectionOptions} [options] */
const listState = (options) => ({ ...options, collection: /** @type {const} */ ('list') });

/** @param {CollectionOptions} [options] */
const mapState = (options) => ({ ...options, collection: /** @type {const} */ ('map') });

/** @param {{ ttl?: number }} [options] */
const setState = (options) => ({ ...options, collection: /** @type {const} */ ('set') });

module.exports = { parse, config, listState, mapState, setState };
