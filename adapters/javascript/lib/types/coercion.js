'use strict';

const { converter, decoded } = require('./decoders');
const { EmitError } = require('../errors');
const times = require('./time_spellings');
const wire = require('../protocol/wire_values');

// Converts a typed field of a step to the value that a process behind the step would get, so that it does not matter whether the next
// step is in the same process. These are gstorm's conversions.

/** @import { Convert, Type } from './decoders' */

const NUMBER = /^([-+]?)(?=\.?\d)(\d*)\.?(\d*)(?:[eE]([-+]?\d{1,3}))?$/;
const BASE64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/;
const BOOLEAN = /^(?:(true|t|yes|y|1)|false|f|no|n|0)$/i;

/**
 * The canonical wire form of a value's text, by the name of its type; undefined if it does not fit.
 * @type {Record<string, (text: string, ...parameters: number[]) => unknown>}
 */
const FORMS = {
  BOOLEAN: (text) => (BOOLEAN.test(text) ? BOOLEAN.exec(text)?.[1] !== undefined : undefined),
  TINYINT: (text) => integer(text, 8),
  SMALLINT: (text) => integer(text, 16),
  INT: (text) => integer(text, 32),
  BIGINT: (text) => integer(text, 64),
  DOUBLE: (text) => (NUMBER.test(text) && Number.isFinite(Number(text)) ? Number(text) : undefined),
  DECIMAL: decimal,
  TIMESTAMP: times.timestamp,
  DATE: times.date,
  TIME: times.time,
  INTERVAL: times.interval,
};

/**
 * Tests for the usual values that need no conversion, by type. They take a fraction of its time.
 * @type {Map<string, (value: any) => boolean>}
 */
const KEPT = new Map([
  ['STRING', (value) => typeof value === 'string'],
  ['BIGINT', (value) => Number.isSafeInteger(value) && !Object.is(value, -0)],
  ['DOUBLE', (value) => Number.isFinite(value) && !Object.is(value, -0)],
  ['BOOLEAN', (value) => typeof value === 'boolean'],
]);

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
    if (kind === 'ANY' || kind === 'JSON') return undefined;
    const [decode, numbers] = [decoded(text, name), parameters.map(Number)];
    return (value) => {
      if (value === '' && kind !== 'STRING' && kind !== 'BYTES') return null;
      const form = canonical(value, kind, numbers) ?? refuse(value, text);
      return decode ? decode(form) : form;
    };
  };
  const convert = converter(type, field, scalar, refuse);
  const isKept = (typeof type === 'string' && KEPT.get(type)) || (() => false);
  return (value) => {
    if (isKept(value)) return value;
    if (value === '' && typeof type !== 'string') return null;
    const received = wire.isPlain(value) ? value : wire.load(wire.dump([value], () => `field ${field}`))[0];
    return received === null || convert === undefined ? received : convert(received);
  };
}

/**
 * Returns the canonical wire form of a value from JSON, or undefined if it does not fit.
 * @param {unknown} value
 * @param {string} kind the name of the type
 * @param {number[]} parameters
 */
function canonical(value, kind, parameters) {
  if (kind === 'BYTES' && typeof value === 'string') return BASE64.test(value) ? Buffer.from(value, 'base64') : undefined;
  if (kind === 'BYTES') return value instanceof Uint8Array ? value : undefined;
  if (typeof value === 'object') return undefined;
  return kind === 'STRING' ? String(value) : FORMS[kind](String(value).trim(), ...parameters);
}

/**
 * @param {string} text
 * @param {number} bits
 */
function integer(text, bits) {
  const whole = /^(-?\d+)(?:\.0*)?$/.exec(decimal(text) ?? '')?.[1];
  if (whole === undefined || BigInt.asIntN(bits, BigInt(whole)) !== BigInt(whole)) return undefined;
  return Number.isSafeInteger(Number(whole)) ? Number(BigInt(whole)) : BigInt(whole);
}

/**
 * Returns the text of a number without an exponent. With a precision it is rounded to the scale, half away from zero.
 * @param {string} text
 * @param {number} [precision]
 */
function decimal(text, precision, scale = 0) {
  const match = NUMBER.exec(text);
  if (match === null) return undefined;
  const [, sign, whole, fraction, exponent = '0'] = match;
  const given = fraction.length - Number(exponent);
  const places = precision === undefined ? Math.max(given, 0) : scale;
  let digits = whole + fraction;
  if (places >= given) digits += '0'.repeat(places - given);
  else digits = String((BigInt(digits) + 5n * 10n ** BigInt(given - places - 1)) / 10n ** BigInt(given - places));
  digits = digits.replace(/^0+/, '');
  if (precision !== undefined && digits.length > precision) return undefined;
  const minus = sign === '-' && digits !== '' ? '-' : '';
  digits = digits.padStart(places + 1, '0');
  return `${minus}${places === 0 ? digits : `${digits.slice(0, -places)}.${digits.slice(-places)}`}`;
}

module.exports = { coercion };
