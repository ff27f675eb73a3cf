'use strict';

const { DefinitionError } = require('../errors');
const schema = require('../types/schema');

/** @import { Outputs } from '../index' */

/**
 * The output streams of a component as the topology description has them, by stream id.
 * @typedef {Record<string, import('../types/schema').Fields & { direct?: true }>} Streams
 */

const DEFAULT = 'default';

/**
 * Parses declared outputs: ['a', 'b'] for the default stream, or
 * {default: ['a'], late: ['b'], urgent: {fields: ['a'], direct: true}}. A schema can replace each array. Throws a DefinitionError.
 * @param {Outputs | string | null | undefined} outputs
 * @param {string} owner the component, for the error message
 * @returns {Streams}
 */
function parse(outputs, owner) {
  if (outputs === undefined || outputs === null || /** @type {string[]} */ (outputs).length === 0) return {};
  if (typeof outputs === 'string' || Array.isArray(outputs) || schema.isSchema(outputs)) return { [DEFAULT]: stream(outputs, owner) };
  if (typeof outputs !== 'object') throw wrong(owner, outputs);
  return Object.fromEntries(Object.entries(outputs).map(([id, fields]) => [id, stream(fields, owner)]));
}

/**
 * @param {any} fields what the user has written, which is checked here
 * @param {string} owner
 * @returns {Streams[string]}
 */
function stream(fields, owner) {
  const direct = fields?.direct === true;
  if (schema.isObject(fields?.fields)) return { ...schema.parse(fields.fields), ...(direct && { direct }) };
  if (schema.isObject(fields) && !direct && !Array.isArray(fields.fields) && Object.keys(fields).length > 0) return schema.parse(fields);
  const names = direct || Array.isArray(fields?.fields) ? fields.fields : [fields].flat();
  if (!Array.isArray(names) || !names.every((name) => typeof name === 'string')) throw wrong(owner, fields);
  return direct ? { fields: names, direct: true } : { fields: names };
}

/**
 * @param {string} owner
 * @param {unknown} outputs
 */
function wrong(owner, outputs) {
  return new DefinitionError(
    `the outputs of ${owner} have to be names of fields, as in ['word'] or {default: ['word'], late: ['word']}, not ` +
      require('node:util').inspect(outputs),
  );
}

module.exports = { DEFAULT, parse };
