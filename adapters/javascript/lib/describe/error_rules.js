'use strict';

// The declarations retryOn and deadLetterOn. They only name classes; gstorm applies them.

const util = require('node:util');
const { DefinitionError } = require('../errors');

const RULES_KEY = 'gstorm.errors';
const NAMES_KEY = 'gstorm.errors.names';
const ACTIONS = { retryOn: 'retry', deadLetterOn: 'dead_letter' };

/** @typedef {keyof typeof ACTIONS} Method */

/**
 * Returns some rules together with those that a method declares. Throws a DefinitionError.
 * @param {Method} method
 * @param {unknown[]} classes
 * @param {any} [before]
 * @returns {Record<string, string>}
 */
function rulesOf(method, classes, before = {}) {
  if (classes.flat().length === 0) throw new DefinitionError(`${method} needs a class of errors`);
  const rules = { ...before };
  for (const given of classes.flat()) {
    const name = nameOf(given);
    if (!name)
      throw new DefinitionError(`${method} takes classes of errors, codes of Node.js such as 'ECONNREFUSED', or { code }, not ${util.inspect(given)}`);
    if ((rules[name] ??= ACTIONS[method]) !== ACTIONS[method])
      throw new DefinitionError(`${name} is both retried and a dead letter: remove one of the rules`);
  }
  return rules;
}

/**
 * Returns the setting for the options retryOn and deadLetterOn of a bolt. Throws a DefinitionError.
 * @param {Partial<Record<Method, unknown>>} options
 * @returns {Record<string, unknown>}
 */
function configOf(options) {
  let rules;
  for (const method of /** @type {Method[]} */ (Object.keys(ACTIONS))) {
    const classes = [options[method] ?? []].flat();
    if (classes.some(isMeantAsClass)) rules = rulesOf(method, classes, rules);
  }
  return rules ? { [RULES_KEY]: rules } : {};
}

/**
 * An object with hooks may use the option's name for something else, such as a method or a list of HTTP statuses.
 * @param {unknown} given
 */
function isMeantAsClass(given) {
  return typeof given === 'function' ? isErrorClass(given) : typeof given !== 'number';
}

/**
 * Throws a DefinitionError if CREATE FUNCTION has named an unknown class. The classes of a module can't be listed, so a name is known if
 * the function's file has it.
 * @param {Record<string, any>} config
 * @param {string} file
 */
function checkNames(config, file) {
  for (const name of config[NAMES_KEY] ?? []) {
    const isBuiltIn = isNodeCode(name) || isErrorClass(Reflect.get(globalThis, name));
    if (!isBuiltIn && !require('node:fs').readFileSync(file, 'utf8').split(/[^\w$]+/).includes(name))
      throw new DefinitionError(`CREATE FUNCTION names ${name}, which is no class of errors: correct it, or import it`);
  }
}

/**
 * Returns the names by which an error matches, the most specific first. The codes of its causes count, because fetch rejects with a
 * TypeError whatever has failed.
 * @param {any[]} causes the error, and then its causes
 * @returns {string[]}
 */
function classesOf(causes) {
  const [error] = causes;
  const names = causes.map((cause) => cause?.code);
  if (error instanceof globalThis.DOMException) names.push(error.name);
  for (let one = Object.getPrototypeOf(Object(error)); one && one !== Object.prototype; one = Object.getPrototypeOf(one))
    names.push(one.constructor?.name);
  return names.filter((name) => typeof name === 'string');
}

/**
 * @param {any} given
 * @returns {string | undefined}
 */
function nameOf(given) {
  if (isErrorClass(given)) return given.name;
  if (typeof given === 'string') return isNodeCode(given) ? given : undefined;
  return typeof given?.code === 'string' ? given.code : undefined;
}

/** @param {any} given */
function isErrorClass(given) {
  return given === Error || given?.prototype instanceof Error;
}

/** @param {string} name */
function isNodeCode(name) {
  if (/^(ERR_\w+|UND_ERR_\w+|ENOTFOUND|TimeoutError|AbortError)$/.test(name)) return true;
  return [...util.getSystemErrorMap().values()].some(([code]) => code === name);
}

module.exports = { RULES_KEY, checkNames, classesOf, configOf, rulesOf };
