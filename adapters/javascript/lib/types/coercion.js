'use strict';

const { converter, decoded } = require('./decoders');
const { EmitError } = require('../errors');
const wire = require('../protocol/wire_values');

// Converts a typed field of a step to the value that a process behind the step would get, so that it does not matter whether the next
// step is in the same process. These are gstorm's conversions.

/** @import { Convert, Type } from './decoders' */

const NUMBER = /^([-+]?)(?=\.?\d)(\d*)\.?(\d*)(?:[eE]([-+]?\d{1,3}))?$/;
const TIMESTAMP = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?::(\d\d)(?:\.(\d+))?)?)? ?(?:Z|([-+]\d\d):?(\d\d)?)?$/;
const TIME = /^((?:[01]\d|2[0-3]):[0-5]\d)(?::([0-5]\d)(?:\.(\d+))?)?$/;

/**
 * The canonical wire form of a value from JSON, by the name of its type; undefined if it does not fit.
 * @type {Record<string, (value: any, ...parameters: number[]) => unknown>}
 */
const FORMS = {
  BOOLEAN: (value) => [true, false].find((known) => value === known || value === String(known)),
  TINYINT: (value) => integer(value, 8),
  SMALLINT: (value) => integer(value, 16),
  INT: (value) => integer(value, 32),
  BIGINT: (value) => integer(value, 64),
  DOUBLE: (value) => (typeof value === 'number' || (isNumeric(value) && Number.isFinite(Number(value))) ? Number(value) : undefined),
  DECIMAL: decimal,
  STRING: (value) => (typeof value === 'object' ? undefined : String(value)),
  BYTES: (value) => (typeof value === 'string' || value instanceof Uint8Array ? Buffer.from(value) : undefined),
  TIMESTAMP: timestamp,
  DATE: (value) => /^(.{10})T00:00:00[^.]/.exec(timestamp(value) ?? '')?.[1],
  TIME: time,
  INTERVAL: (value) => (typeof value === 'string' ? value : undefined),
};

/**
 * Returns a function that converts the values of a field. It throws an EmitError.
 * @param {string} field
 * @param {Type} type
 * @returns {(value: unknown) => unknown}
 */
function coercion(field, type) {
  /** @type {(value: unknown, text: string) => never} */
  const refuse = (value, text) => {
    throw new EmitError(`field ${field} has the value ${require('node:util').inspect(value).slice(0, 100)}, which does not fit its type ${text}`);
  };
  /** @type {(text: string, name: string) => Convert | undefined} */
  const scalar = (text, name) => {
    const [kind, ...parameters] = text.match(/\w+/g) ?? [''];
    const [form, decode, numbers] = [FORMS[kind], decoded(text, name), parameters.map(Number)];
    if (form === undefined) return undefined;
    return (value) => {
      const canonical = form(value, ...numbers) ?? refuse(value, text);
      return decode ? decode(canonical) : canonical;
    };
  };
  const convert = converter(type, field, scalar, refuse);
  return (value) => {
    const received = wire.isPlain(value) ? value : wire.load(wire.dump([value], () => `field ${field}`))[0];
    return received === null || convert === undefined ? received : convert(received);
  };
}

/** @param {unknown} value */
function isNumeric(value) {
  return typeof value !== 'object' && NUMBER.test(String(value));
}

/**
 * @param {unknown} value
 * @param {number} bits
 */
function integer(value, bits) {
  const whole = /^(-?\d+)(?:\.0*)?$/.exec(decimal(value) ?? '')?.[1];
  if (whole === undefined || BigInt.asIntN(bits, BigInt(whole)) !== BigInt(whole)) return undefined;
  return Number.isSafeInteger(Number(whole)) ? Number(BigInt(whole)) : BigInt(whole);
}

/**
 * Returns the text of a number without an exponent. With a precision it is rounded to the scale, half away from zero.
 * @param {unknown} value
 * @param {number} [precision]
 */
function decimal(value, precision, scale = 0) {
  const match = typeof value === 'object' ? null : NUMBER.exec(String(value));
  if (match === null) return undefined;
  const [, sign, whole, fraction, exponent = '0'] = match;
  const given = fraction.length - Number(exponent);
  const places = precision === undefined ? Math.max(given, 0) : scale;
  let digits = whole + fraction;
  if (places >= given) digits += '0'.repeat(places - given);
  else digits = String((BigInt(digits) + 5n * 10n ** BigInt(given - places - 1)) / 10n ** BigInt(given - places));
  digits = digits.replace(/^0+/, '');
  if (precision !== undefined && digits.length > precision) return undefined;
  digits = digits.padStart(places + 1, '0');
  return `${sign === '-' ? '-' : ''}${places === 0 ? digits : `${digits.slice(0, -places)}.${digits.slice(-places)}`}`;
}

/** @param {unknown} value */
function timestamp(value, digits = 6) {
  const match = typeof value === 'string' ? TIMESTAMP.exec(value) : null;
  if (match === null) return undefined;
  const [, day, minute = '00:00', second = '00', fraction = '', hours, minutes = '00'] = match;
  const local = `${day}T${minute}:${second}`;
  const offset = hours === undefined || (Number(hours) === 0 && minutes === '00') ? 'Z' : `${hours}:${minutes}`;
  // Date takes February 30 for a day in March.
  const exists = !day.startsWith('0000') && new Date(`${local}Z`).toJSON()?.startsWith(local) && !Number.isNaN(Date.parse(local + offset));
  return exists ? local + fractionOf(fraction, Math.min(digits, 6)) + offset : undefined;
}

/** @param {unknown} value */
function time(value) {
  const match = typeof value === 'string' ? TIME.exec(value) : null;
  return match === null ? undefined : `${match[1]}:${match[2] ?? '00'}${fractionOf(match[3] ?? '', 6)}`;
}

/**
 * @param {string} fraction of a second, without the point
 * @param {number} digits how many are kept
 */
function fractionOf(fraction, digits) {
  return `.${fraction.slice(0, digits)}`.replace(/\.?0*$/, '');
}

module.exports = { coercion };
