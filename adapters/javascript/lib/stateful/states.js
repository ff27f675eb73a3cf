'use strict';

const { DefinitionError } = require('../errors');
const { suggestion } = require('../diagnostics/spelling');

/** @import { StateDeclaration } from '../index' */

/**
 * A state of a bolt.
 * @typedef {object} State
 * @property {string} name
 * @property {string} json the name as JSON text
 * @property {number} [ttl] the number of seconds without a write after which a value is forgotten
 * @property {() => unknown} make returns the value of a new key; null for none
 * @property {number} unchecked how many more values are read back, to find those that JSON changes
 */

const CONFIG_KEY = 'gstorm.state';
const OPTIONS = ['ttl', 'make'];
const CHECKED = 100;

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
  return { [CONFIG_KEY]: Object.fromEntries(states.map(({ name, ttl }) => [name, ttl === undefined ? {} : { ttl }])) };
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
  const { ttl, make = () => null } = state;
  if (ttl !== undefined && !(ttl > 0)) throw new DefinitionError(`the ttl of state ${name} has to be a number of seconds, it is ${ttl}`);
  if (typeof make !== 'function') throw new DefinitionError(`make of state ${name} has to be a function`);
  return { name, json: JSON.stringify(name), ttl, make, unchecked: CHECKED };
}

/** @param {unknown} state */
function isDeclaration(state) {
  return typeof state === 'function' || (typeof state === 'object' && state !== null && OPTIONS.some((option) => option in state));
}

module.exports = { parse, config };
