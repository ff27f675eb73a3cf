'use strict';

const dates = require('./dates');
const { Decimal } = require('./decimal');
const { decimals } = require('./schema');
const wire = require('../protocol/wire_values');

// State has no declared types, so it stores a Date, a Decimal or a small BigInt as a tagged object, such as {"__bigint": "5"}. The
// libraries of all languages have the same tags.

const TIMESTAMP = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?)(Z|[-+]\d\d:\d\d)?(\[.+\])?$/;

/**
 * The stored texts of Dates that have a zone, which only another language can write.
 * @type {WeakMap<Date, { text: string, time: number }>}
 */
const zoned = new WeakMap();

/**
 * Returns a value as JSON text with tags, or undefined if load would not restore it.
 * @param {unknown} value one that wire.dumpOne has accepted
 */
function dump(value) {
  const tagged = write(value);
  return wire.isRestorable(tagged) ? wire.dumpOne(tagged, 'the value') : undefined;
}

/**
 * Parses a stored JSON text.
 * @param {string} text
 */
function load(text) {
  return possible(text) ? restore(wire.load(text)) : wire.load(text);
}

/**
 * Reports whether a JSON text may contain a tag.
 * @param {string} text
 */
function possible(text) {
  return text.includes('{"__');
}

/**
 * Returns a copy with tagged objects. What can't be stored stays as it is.
 * @param {any} value
 * @returns {unknown}
 */
function write(value) {
  if (typeof value === 'bigint') return wire.isRestorable(value) ? value : { __bigint: String(value) };
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Decimal) return { __decimal: value.toString() };
  const prototype = Object.getPrototypeOf(value);
  if (prototype === Date.prototype) {
    const stored = zoned.get(value);
    const text = stored !== undefined && stored.time === value.getTime() ? stored.text : dates.textOf(value);
    return TIMESTAMP.test(text) ? { __timestamp: text } : value;
  }
  if (prototype === Array.prototype) return Object.keys(value).length === value.length ? value.map(write) : value;
  return prototype === Object.prototype ? Object.fromEntries(Object.entries(value).map(([key, part]) => [key, write(part)])) : value;
}

/**
 * Replaces the tagged objects in a value from JSON. One whose text does not fit its tag stays as it is.
 * @param {any} value
 * @returns {any}
 */
function restore(value) {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  const keys = Object.keys(value);
  if (keys.length === 1 && typeof value[keys[0]] === 'string') return untagged(keys[0], value[keys[0]]) ?? value;
  for (const key of keys) value[key] = restore(value[key]);
  return value;
}

/**
 * @param {string} tag
 * @param {string} text
 */
function untagged(tag, text) {
  if (tag === '__bigint') return /^-?\d+$/.test(text) ? BigInt(text) : undefined;
  if (tag === '__decimal') return decimals.usesClass && /^-?\d+(\.\d+)?$/.test(text) ? new Decimal(text) : undefined;
  const [, local, offset = 'Z', zone] = (tag === '__timestamp' && TIMESTAMP.exec(text)) || [];
  const date = local === undefined ? undefined : dates.dateOf(local + offset);
  if (date === undefined || Number.isNaN(date.getTime())) return undefined;
  if (zone) zoned.set(date, { text, time: date.getTime() });
  return date;
}

module.exports = { dump, load, possible, restore };
