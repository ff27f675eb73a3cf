'use strict';

const { EmitError } = require('../errors');
const { suggestion } = require('../diagnostics/spelling');

// The values of a tuple, given as an object with the names of the fields.

/**
 * Reports whether a value can have the values of a tuple by name: a plain object or an instance of a class, but no collection, Date or
 * promise.
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
function isRecord(value) {
  return Object.prototype.toString.call(value) === '[object Object]' && !(Symbol.iterator in /** @type {object} */ (value));
}

/**
 * Reports whether the keys of an object are exactly the fields.
 * @param {Record<string, unknown>} row
 * @param {string[]} fields
 */
function hasExactly(row, fields) {
  return Object.keys(row).length === fields.length && fields.every((field) => Object.hasOwn(row, field));
}

/**
 * Returns the values of an object in the order of the fields. Throws an EmitError unless its keys are exactly the fields.
 * @param {Record<string, unknown>} row
 * @param {string[]} fields
 */
function byNames(row, fields) {
  if (hasExactly(row, fields)) return fields.map((field) => row[field]);
  const missing = fields.filter((field) => !Object.hasOwn(row, field));
  const unknown = Object.keys(row).find((key) => !fields.includes(key));
  const mistakes = [];
  if (missing.length > 0) mistakes.push(`lacks ${missing.join(', ')}`);
  if (unknown !== undefined) mistakes.push(`has the unknown key ${unknown}${suggestion(unknown, missing)}`);
  throw new EmitError(`an object needs exactly the keys ${fields.join(', ')}, and this one ${mistakes.join(' and ')}`);
}

/**
 * Returns the warning for a result such as { total: 1 } where the only field is total, or undefined for any other result.
 * @param {any} value
 * @param {string[]} fields
 */
function nestingWarning(value, fields) {
  if (typeof value !== 'object' || value === null || fields.length !== 1 || !Object.hasOwn(value, fields[0])) return undefined;
  if (!isRecord(value) || !hasExactly(value, fields)) return undefined;
  return `the result { ${fields[0]}: ... } becomes the value of the only field, so it is nested as ${fields[0]}.${fields[0]}: return the value itself`;
}

module.exports = { byNames, hasExactly, isRecord, nestingWarning };
