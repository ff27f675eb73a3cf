'use strict';

const bigIntegers = require('./big_integers');
const dates = require('../types/dates');
const { EmitError } = require('../errors');

// How JavaScript values are written as JSON, and read back.
//
//   BigInt             -> integer; an integer that a Number can't represent is read as a BigInt
//   Date               -> ISO 8601 string           Map -> object         Set, typed arrays -> array
//   Buffer, Uint8Array -> {"__b64": "..."}, which is read as a Buffer
//   object with toJSON -> the result of toJSON; other objects -> their own properties, without undefined ones
//
// undefined, NaN, Infinity, functions, symbols, promises, iterators, errors and regular expressions are rejected with an EmitError.

const MAX_DEPTH = 100;
const BYTES_KEY = '__b64';

// A string of ASCII characters that need no escape in JSON.
const CLEAN = /^[ !#-[\]-~]*$/;

/**
 * Returns the values of a tuple as JSON text.
 * @param {unknown[]} values
 * @param {(i: number) => string} name returns a value's name for error messages
 */
function dump(values, name) {
  let list = '';
  for (let i = 0; i < values.length; i++) {
    const value = values[i];
    if (!isPlain(value)) return dumpEach(values, name);
    list += i === 0 ? plain(value) : `,${plain(value)}`;
  }
  return `[${list}]`;
}

/**
 * @param {unknown[]} values
 * @param {(i: number) => string} name
 */
function dumpEach(values, name) {
  return values.every(isPlain)
    ? JSON.stringify(values) // an array with holes, which become null
    : `[${values.map((value, i) => text(value, name(i), 0)).join(',')}]`;
}

/**
 * Returns any value as JSON text.
 * @param {unknown} value
 * @param {string} path the value's name for error messages
 */
function dumpOne(value, path) {
  return text(value, path, 0);
}

/**
 * Parses a JSON text from the host.
 * @param {string} text
 */
function load(text) {
  const value = bigIntegers.possible(text) ? bigIntegers.parse(text) : JSON.parse(text);
  return text.includes(BYTES_KEY) ? restore(value) : value;
}

/**
 * Reports whether JSON.stringify writes the value without loss.
 * @param {unknown} value
 * @returns {value is string | boolean | number | null}
 */
function isPlain(value) {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return true;
    case 'number':
      return Number.isFinite(value);
    default:
      return value === null;
  }
}

/**
 * Reports whether a value is a plain object of plain values, which JSON.stringify writes as dumpOne does, and which load restores.
 * @param {any} value
 */
function isRecord(value) {
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype || 'toJSON' in value) return false;
  for (const key in value) if (!isPlain(value[key]) || key.startsWith('__')) return false; // the keys of bytes and tags begin so
  return true;
}

/**
 * Reports whether load restores a value that dumpOne has accepted. Properties that are undefined may be lost, because reading them gives
 * the same. It does not read the value back, which would take much longer.
 * @param {any} value
 * @returns {boolean}
 */
function isRestorable(value) {
  if (typeof value === 'bigint') return !Number.isSafeInteger(Number(value));
  if (typeof value !== 'object' || value === null) return typeof value !== 'function';
  const prototype = Object.getPrototypeOf(value);
  if (prototype === Array.prototype) {
    const elements = Object.values(value); // with the properties that are no elements, which JSON leaves out
    return elements.length === value.length && elements.every(isRestorable);
  }
  if (prototype !== Object.prototype) return value instanceof Uint8Array;
  for (const key in value) if (!isRestorable(value[key])) return false;
  return typeof value[BYTES_KEY] !== 'string' || Object.keys(value).length > 1;
}

/**
 * Does the same as JSON.stringify for a plain value. It is faster for most strings.
 * @param {string | boolean | number | null} value
 */
function plain(value) {
  if (typeof value === 'number') return `${value}`;
  return typeof value === 'string' && CLEAN.test(value) ? `"${value}"` : JSON.stringify(value);
}

/**
 * @param {unknown} value
 * @param {string} path
 * @param {number} depth
 * @returns {string}
 */
function text(value, path, depth) {
  if (isPlain(value)) return plain(value);
  if (depth > MAX_DEPTH) throw new EmitError(`${path} is nested deeper than ${MAX_DEPTH} levels`);
  if (typeof value === 'bigint') return String(value);
  if (typeof value === 'object' && value !== null) return textOfObject(value, path, depth);
  throw new EmitError(`${path} is ${nameOf(value)}`);
}

/**
 * @param {object} value
 * @param {string} path
 * @param {number} depth
 */
function textOfObject(value, path, depth) {
  if (value instanceof Uint8Array)
    return `{"${BYTES_KEY}":"${Buffer.from(value.buffer, value.byteOffset, value.length).toString('base64')}"}`;
  if (value instanceof Date && Number.isNaN(value.getTime())) throw new EmitError(`${path} is an invalid Date`);
  if (value instanceof Date) return text(dates.textOf(value), path, depth + 1);
  if ('toJSON' in value && typeof value.toJSON === 'function') return text(value.toJSON(), path, depth + 1);
  if (Array.isArray(value) && !value.includes(undefined) && value.every(isPlain)) return JSON.stringify(value); // much faster
  if (isList(value)) return `[${Array.from(value, (v, i) => text(v, `${path}[${i}]`, depth + 1)).join(',')}]`;
  if (isRejected(value)) throw new EmitError(`${path} is ${nameOf(value)}`);
  const pairs = value instanceof Map ? [...value] : Object.entries(value).filter(([, v]) => v !== undefined);
  return `{${pairs.map(([k, v]) => `${JSON.stringify(String(k))}:${text(v, `${path}.${String(k)}`, depth + 1)}`).join(',')}}`;
}

/**
 * Reports whether a value is written as an array.
 * @param {object} value
 * @returns {value is Iterable<unknown>}
 */
function isList(value) {
  return Array.isArray(value) || value instanceof Set || (ArrayBuffer.isView(value) && Symbol.iterator in value);
}

/** @param {object} value */
function isRejected(value) {
  return (
    isPromise(value) ||
    isIterator(value) ||
    value instanceof Error ||
    value instanceof RegExp ||
    value instanceof ArrayBuffer ||
    value instanceof WeakMap ||
    value instanceof WeakSet
  );
}

/** @param {object} value */
function isIterator(value) {
  return 'next' in value && (Symbol.iterator in value || Symbol.asyncIterator in value) && Object.keys(value).length === 0;
}

/** @param {object} value */
function isPromise(value) {
  return 'then' in value && typeof value.then === 'function';
}

/** @param {unknown} value */
function nameOf(value) {
  if (typeof value === 'number') return `${value}, which JSON has no number for`;
  if (value === undefined || value === null) return 'undefined';
  if (typeof value === 'object' && isPromise(value)) return 'a Promise: await it first';
  if (typeof value === 'object' && isIterator(value)) return 'an iterator: put its elements into an array first';
  const type = typeof value === 'object' ? value.constructor.name : typeof value;
  return `a ${type}, which can't be sent: give it toJSON, or emit its parts`;
}

/**
 * Replaces the objects that stand for bytes by Buffers.
 * @param {any} value what JSON.parse has returned
 */
function restore(value) {
  if (typeof value !== 'object' || value === null) return value;
  if (typeof value[BYTES_KEY] === 'string' && Object.keys(value).length === 1)
    return Buffer.from(value[BYTES_KEY], 'base64');
  for (const key of Object.keys(value)) value[key] = restore(value[key]);
  return value;
}

module.exports = { CLEAN, dump, dumpOne, isPlain, isRecord, isRestorable, load };
