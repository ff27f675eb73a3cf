'use strict';

const { Decimal, DecimalType } = require('./decimal');
const { DefinitionError } = require('../errors');
const position = require('../diagnostics/position');

// A schema declares fields with their types: { user: String, amount: Decimal.type(10, 2), at: Date }. gstorm validates the texts.

/** @typedef {{ fields: string[], types?: Record<string, string> }} Fields the types are in SQL's spelling */

/** @type {[unknown, string][]} */
const CLASSES = [
  [String, 'STRING'],
  [Number, 'DOUBLE'],
  [BigInt, 'BIGINT'],
  [Decimal, 'DECIMAL'],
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
 * How this process has declared decimals. Once it uses the class, all decimals arrive as its objects, also sums and other results. Only
 * the fields that it has declared with a text stay strings, as released.
 */
const decimals = {
  usesClass: false,
  /** @type {Map<string, import('../diagnostics/position').Place | undefined>} where each such field was declared */
  texts: new Map(),
};

/** @param {unknown} type */
function isDecimalClass(type) {
  return type === Decimal || type instanceof DecimalType;
}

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
  const isSql = (/** @type {unknown} */ type) => typeof type === 'string' && SQL.some((form) => form.test(type));
  return isObject(value) && Object.values(value).some((type) => typeof type === 'function' || isDecimalClass(type) || isSql(type));
}

/**
 * Returns the fields of a schema as the topology description has them. Throws a DefinitionError.
 * @param {Record<string, unknown>} schema
 * @returns {Fields}
 */
function parse(schema) {
  const fields = Object.keys(schema);
  const types = fields.map((field) => [field, textOf(field, schema[field])]).filter(([, text]) => text !== 'ANY');
  for (const [field, type] of Object.entries(schema)) {
    if (type === BigInt) bigIntFields.add(field);
    if (isDecimalClass(type)) decimals.usesClass = true;
    if (typeof type === 'string' && /^(DEC|NUMERIC)/i.test(type) && !decimals.texts.has(field)) decimals.texts.set(field, position.ofCaller());
  }
  return types.length > 0 ? { fields, types: Object.fromEntries(types) } : { fields };
}

/**
 * @param {string} field
 * @param {unknown} type
 */
function textOf(field, type) {
  if (type instanceof DecimalType) return type.text;
  const text = typeof type === 'string' ? type : CLASSES.find(([known]) => known === type)?.[1];
  if (text !== undefined) return text;
  const shown = (typeof type === 'function' && type.name) || require('node:util').inspect(type);
  const streams = Array.isArray(type) ? `. With several streams, write { default: { ... }, ${field}: [...] }` : '';
  throw new DefinitionError(
    `field ${field} can't have the type ${shown}: use String, Number, BigInt, Decimal, Boolean, Date, Buffer, or a type of SQL such as 'DATE'${streams}`,
  );
}

module.exports = { bigIntFields, decimals, isObject, isSchema, parse };
