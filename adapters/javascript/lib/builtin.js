'use strict';

const { DefinitionError } = require('./errors');
const schema = require('./types/schema');
const wire = require('./protocol/wire_values');

/**
 * Returns a component that is part of gstorm: t.spout('lines', builtin('lines', { path: 'posts.txt' })). `gstorm builtins` lists them with
 * their options. gstorm knows their streams. The option types can be a schema.
 * @param {string} name
 * @param {Record<string, unknown>} [options]
 */
function builtin(name, options = {}) {
  if (typeof name !== 'string' || typeof options !== 'object' || options === null || Array.isArray(options))
    throw new DefinitionError("builtin takes a name and options, as in builtin('lines', { path: 'posts.txt' })");
  if (arguments[2]?.eventTime !== undefined || options.eventTime !== undefined)
    throw new DefinitionError("eventTime belongs to t.stream or t.spout, as in t.stream('orders', builtin(...), { eventTime: { field: 'at' } })");
  const types = schema.isObject(options.types) && { types: typesOf(options.types, options.fields === undefined) };
  const written = JSON.parse(wire.dumpOne({ ...options, ...types }, `the options of ${name}`));
  const given = Object.keys(written).length > 0 && { options: written };
  return { implementation: { type: 'builtin', name, ...given }, outputs: {}, config: {} };
}

/**
 * @param {Record<string, unknown>} declared a schema
 * @param {boolean} namesFields whether it also has to name the fields without a type
 */
function typesOf(declared, namesFields) {
  const { fields, types } = schema.parse(declared);
  return namesFields ? Object.fromEntries(fields.map((field) => [field, types?.[field] ?? 'ANY'])) : types;
}

module.exports = { builtin };
