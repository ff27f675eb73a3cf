'use strict';

const { DefinitionError } = require('../errors');
const position = require('../diagnostics/position');
const { suggestion } = require('../diagnostics/spelling');
const { StateValues } = require('./state_values');

/** @import { CollectionOptions, StateClass, StateDeclaration, VersionOptions } from '../index' */
/** @import { Place } from '../diagnostics/position' */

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
 * @property {number} [version]
 * @property {Record<number, (old: any) => unknown>} migrate the functions that convert a value, by the version that they read
 * @property {Place} [at] where it is declared, if it has a version
 */

const CONFIG_KEY = 'gstorm.state';
const OPTIONS = ['ttl', 'make', 'of', 'collection', 'version', 'migrate'];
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
  const options = states.map(({ name, ttl, collection, version, migrate }) => [
    name,
    { ...(ttl && { ttl }), ...(collection && { collection }), ...versionOptions({ version, migrate }) },
  ]);
  return { [CONFIG_KEY]: Object.fromEntries(options) };
}

/**
 * Returns the options that declare a version to gstorm, which checks the numbers. Throws a DefinitionError.
 * @param {VersionOptions} options
 */
function versionOptions({ version, migrate = {} }) {
  const isObject = typeof migrate === 'object' && migrate !== null && Object.getPrototypeOf(migrate) === Object.prototype;
  if (!isObject || Object.entries(migrate).some(([from, call]) => !/^\d+$/.test(from) || typeof call !== 'function'))
    throw new DefinitionError('migrate takes an object with a function for each earlier version: migrate: { 1: (old) => ... }');
  const versions = Object.keys(migrate).map(Number);
  return { ...(version !== undefined && { version }), ...(versions.length > 0 && { migrate: versions }) };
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
  const { ttl, make = () => null, of, collection, version, migrate = {} } = state;
  if (ttl !== undefined && !(ttl > 0)) throw new DefinitionError(`the ttl of state ${name} has to be a number of seconds, it is ${ttl}`);
  if (typeof make !== 'function') throw new DefinitionError(`make of state ${name} has to be a function`);
  if (collection !== undefined && !COLLECTIONS.includes(collection))
    throw new DefinitionError(`collection of state ${name} has to be list, map or set, it is ${collection}`);
  if (collection && state.make) throw new DefinitionError(`state ${name} is a ${collection}, which begins empty: leave out make`);
  if (collection === 'set' && of) throw new DefinitionError(`state ${name} is a set, which has only strings and integers: leave out of`);
  if (of !== undefined && !(typeof of?.fromState === 'function' && typeof of.prototype?.toState === 'function'))
    throw new DefinitionError(`state ${name}: the option of takes a class with a method toState and a static method fromState`);
  const at = version === undefined ? undefined : position.ofCaller();
  return { name, json: JSON.stringify(name), ttl, make, of, collection, values: new StateValues(name, of), version, migrate, at };
}

/** @param {unknown} state */
function isDeclaration(state) {
  return typeof state === 'function' || (typeof state === 'object' && state !== null && OPTIONS.some((option) => option in state));
}

/** @param {CollectionOptions} [options] */
const listState = (options) => ({ ...options, collection: /** @type {const} */ ('list') });

/** @param {CollectionOptions} [options] */
const mapState = (options) => ({ ...options, collection: /** @type {const} */ ('map') });

/** @param {{ ttl?: number } & VersionOptions} [options] */
const setState = (options) => ({ ...options, collection: /** @type {const} */ ('set') });

module.exports = { parse, config, versionOptions, listState, mapState, setState };
