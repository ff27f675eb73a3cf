'use strict';

const { dateOf } = require('./dates');
const { Decimal } = require('./decimal');
const { bigIntFields, decimals, isObject } = require('./schema');

/** @typedef {string | { array?: Type, map?: Type, row?: [string, Type][] }} Type as gstorm sends it: a text of SQL, or a tree */
/** @typedef {(value: any) => unknown} Convert it does not get null */
/** @typedef {(type: string, field: string) => Convert | undefined} Scalars returns undefined for values that stay as they are */
/** @typedef {{ inputs?: Record<string, Record<string, Record<string, Type>>>, outputs?: Record<string, Record<string, Type>> }} Types */

/** The setting with the Types of a component's streams. */
const TYPES_KEY = 'gstorm.types';

/**
 * Returns what makes JavaScript's value of a wire form that gstorm has checked.
 * @type {Scalars}
 */
function decoded(type, field) {
  if (type.startsWith('TIMESTAMP')) return dateOf;
  if (type.startsWith('DECIMAL') && decimals.usesClass && !decimals.texts.has(field)) return (text) => new Decimal(text);
  return type === 'BIGINT' && bigIntFields.has(field) ? BigInt : undefined;
}

/**
 * Returns a function that decodes the values of a tuple, or undefined if JSON gives the right ones. Its result is a copy, because keys
 * are made of the original.
 * @param {string[]} fields
 * @param {Record<string, Type>} [types]
 * @returns {((values: unknown[]) => any) | undefined}
 */
function tupleDecoder(fields, types) {
  if (types === undefined) return undefined;
  return converter({ row: fields.map((field) => [field, Object.hasOwn(types, field) ? types[field] : 'ANY']) }, '', decoded);
}

/**
 * Returns a function that converts all parts of a value of a type, or undefined if all stay as they are.
 * @param {Type} type
 * @param {string} field the name of the value
 * @param {Scalars} scalars
 * @param {(value: unknown, type: string) => unknown} [misfit] gets a value of another shape
 * @returns {Convert | undefined}
 */
function converter(type, field, scalars, misfit = (value) => value) {
  if (typeof type === 'string') return scalars(type, field);
  if (type.row) {
    const members = type.row.map(([name, member], at) => ({ name, at, convert: converter(member, name, scalars, misfit) }));
    return rowConverter(members, misfit);
  }
  const convert = converter(type.array ?? type.map ?? 'ANY', '', scalars, misfit);
  if (convert === undefined) return undefined;
  /** @type {Convert} */
  const inner = (part) => (part === null ? null : convert(part));
  if (type.array) return (value) => (Array.isArray(value) ? value.map(inner) : misfit(value, 'ARRAY'));
  return (value) => (isObject(value) ? Object.fromEntries(Object.entries(value).map(([key, part]) => [key, inner(part)])) : misfit(value, 'MAP'));
}

/**
 * A row is an object by name, or an array by position.
 * @param {{ name: string, at: number, convert?: Convert }[]} members
 * @param {(value: unknown, type: string) => unknown} misfit
 * @returns {Convert | undefined}
 */
function rowConverter(members, misfit) {
  const typed = members.flatMap(({ name, at, convert }) => (convert ? [{ name, at, convert }] : []));
  if (typed.length === 0) return undefined;
  return (value) => {
    if (typeof value !== 'object' || value instanceof Uint8Array) return misfit(value, 'ROW');
    const isArray = Array.isArray(value);
    const copy = isArray ? value.slice() : { ...value };
    for (const { name, at, convert } of typed) {
      const key = isArray ? at : name;
      if (copy[key] !== null && copy[key] !== undefined) copy[key] = convert(copy[key]);
    }
    return copy;
  };
}

module.exports = { TYPES_KEY, converter, decoded, tupleDecoder };
