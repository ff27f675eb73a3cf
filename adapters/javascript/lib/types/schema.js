'use strict';

const { DefinitionError } = require('../errors');

// A schema declares fields with their types: { user: String, amount: 'DECIMAL(10, 2)', at: Date }. gstorm validates the texts.

/** @typedef {{ fields: string[], types?: Record<string, string> }} Fields the types are in SQL's spelling */

/** @type {[unknown, string][]} */
const CLASSES = [
  [String, 'STRING'],
  [Number, 'DOUBLE'],
  [BigInt, 'BIGINT'],
  [Boolean, 'BOOLEAN'],
  [Date, 'TIMESTAMP'],
  [Buffer, 'BYTES'],
  [Uint8Array, 'BYTES'],
  [Array, 'ARRAY<ANY>'],
  [Object, 'ANY'],
];

const NAMES =
  'BOOL|BOOLEAN|TINYINT|SMALLINT|INT|INTEGER|BIGINT|DEC|DECIMAL|NUMERIC|DOUBLE|FLOAT|REAL|STRING|VARCHAR|CHAR|BYTES|BINARY|VARBINARY|' +
  'DATE|TIME|TIMESTAMP|TIMESTAMP_LTZ|INTERVAL|JSON|ANY|ARRAY|MAP|ROW';
// The name of a type in capitals, or in any case with parameters. 'date' and 'time' are more often names of fields.
const SQL = [new RegExp(`^(?:${NAMES})(?:$|[ (])`), new RegExp(`^(?:${NAMES}) *(?:<|\\( *\\d)`, 'i')];

/**
 * The names of the fields that this process has declared with BigInt.
 * @type {Set<string>}
 */
const bigIntFields = new Set();

/**
 * Reports whether a value is an object that is neither an array nor bytes.
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
function isObject(value) {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);
}

/**
 * Reports whether a value is a schema, where it could also be an object of streams or of aggregates.
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
function isSchema(value) {
  return isObject(value) && Object.values(value).some((type) => typeof type === 'function' || (typeof type === 'string' && SQL.some((form) => form.test(type))));
}

/**
 * Returns the fields of a schema as the topology description has them. Throws a DefinitionError.
 * @param {Record<string, unknown>} schema
 * @returns {Fields}
 */
function parse(schema) {
  const fields = Object.keys(schema);
  const types = fields.map((field) => [field, textOf(field, schema[field])]).filter(([, text]) => text !== 'ANY');
  for (const field of fields) if (schema[field] === BigInt) bigIntFields.add(field);
  return types.length > 0 ? { fields, types: Object.fromEntries(types) } : { fields };
}

/**
 * @param {string} field
 * @param {unknown} type
 */
function textOf(field, type) {
  const text = typeof type === 'string' ? type : CLASSES.find(([known]) => known === type)?.[1];
  if (text !== undefined) return text;
  const shown = (typeof type === 'function' && type.name) || require('node:util').inspect(type);
  const streams = Array.isArray(type) ? `. With several streams, write { default: { ... }, ${field}: [...] }` : '';
  throw new DefinitionError(
    `field ${field} can't have the type ${shown}: use String, Number, BigInt, Boolean, Date, Buffer, or a type of SQL such as 'DECIMAL(10, 2)'${streams}`,
  );
}

module.exports = { bigIntFields, isObject, isSchema, parse };
