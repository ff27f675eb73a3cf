'use strict';

// Reads times, dates and intervals in the spellings that gstorm accepts for a typed field. Each function returns the canonical text, or
// undefined if its argument is not valid.

const TIMESTAMP = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?::(\d\d)(?:[.,](\d+))?)?)? ?(?:Z|UTC|([-+]\d\d):?(\d\d)?)?$/;
const TIME = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d+))?)?$/;
const NUMBER = /^(-?\d+)(?:\.(\d+))?$/;
const ISO_INTERVAL = new RegExp('^(-)?P(?=.)(?:#Y)?(?:#M)?(?:#W)?(?:#D)?(?:T(?:#H)?(?:#M)?(?:#S)?)?$'.replaceAll('#', '(-?\\d+(?:\\.\\d+)?)'));
const ISO_UNITS = ['year', 'month', 'week', 'day', 'hour', 'minute', 'second'];
/** @type {Record<string, number>} */
const MONTHS = { year: 12, quarter: 3, month: 1 };
/** @type {Record<string, number>} */
const MICROS = {
  ...{ week: 604_800e6, day: 86_400e6, d: 86_400e6, hour: 3600e6, h: 3600e6, minute: 60e6, min: 60e6 },
  ...{ second: 1e6, sec: 1e6, s: 1e6, millisecond: 1e3, ms: 1e3, microsecond: 1 },
};

/**
 * Without an offset a time is in UTC. The unit of a number since 1970 follows from its size, as for event times.
 * @param {string} text
 * @param {number} digits of the fraction that are kept
 */
function timestamp(text, digits = 6) {
  const match = TIMESTAMP.exec(sinceEpoch(text) ?? text);
  if (match === null) return undefined;
  const [, day, minute = '00:00', second = '00', fraction = '', hours, minutes = '00'] = match;
  const local = `${day}T${minute}:${second}`;
  const offset = hours === undefined || (Number(hours) === 0 && minutes === '00') ? 'Z' : `${hours}:${minutes}`;
  // Date takes February 30 for a day in March.
  const exists = !day.startsWith('0000') && new Date(`${local}Z`).toJSON()?.startsWith(local) && !Number.isNaN(Date.parse(local + offset));
  return exists ? local + decimals(fraction.slice(0, Math.min(digits, 6))) + offset : undefined;
}

/**
 * Eight digits are year, month and day, and a timestamp must be at midnight.
 * @param {string} text
 */
function date(text) {
  if (Math.abs(Number(text)) < 1e8 && !/^\d{8}$/.test(text)) return undefined;
  return /^(.{10})T00:00:00[^.]/.exec(timestamp(text.replace(/^(\d{4})(\d\d)(\d\d)$/, '$1-$2-$3')) ?? '')?.[1];
}

/** @param {string} text a time of day */
function time(text) {
  const [, hour, minute, second = '00', fraction = ''] = TIME.exec(text) ?? [];
  return hour === undefined ? undefined : `${hour.padStart(2, '0')}:${minute}:${second}${decimals(fraction.slice(0, 6))}`;
}

/** @param {string} text a duration of ISO 8601, or pairs such as '1 hour 30 minutes' */
function interval(text) {
  const parts = intervalParts(text);
  if (parts.length === 0 || parts.some(([n, unit]) => Number.isNaN(n) || typeof (MONTHS[unit] ?? MICROS[unit]) !== 'number')) return undefined;
  const [months, micros] = [MONTHS, MICROS].map((units) => parts.reduce((sum, [n, unit]) => sum + n * (units[unit] ?? 0), 0));
  if (!Number.isInteger(months)) return undefined;
  const digits = String(Math.round(Math.abs(micros))).padStart(7, '0');
  const clock = `T${micros < 0 ? '-' : ''}${digits.slice(0, -6)}${decimals(digits.slice(-6))}S`;
  return months === 0 ? `P${clock}` : `P${months}M${micros === 0 ? '' : clock}`;
}

/**
 * @param {string} text
 * @returns {[number, string][]}
 */
function intervalParts(text) {
  const [, sign, ...numbers] = ISO_INTERVAL.exec(text) ?? [];
  if (numbers.some(Boolean)) return ISO_UNITS.map((unit, at) => [(sign ? -1 : 1) * Number(numbers[at] ?? 0), unit]);
  const pairs = [...text.toLowerCase().matchAll(/(\S+)\s*(\S*)/g)];
  return pairs.map(([, number, unit]) => [Number(number), unit in MICROS ? unit : unit.replace(/s$/, '')]);
}

/**
 * Returns the text of RFC 3339 for a number.
 * @param {string} text
 */
function sinceEpoch(text) {
  const [, whole, fraction = ''] = NUMBER.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const places = 9 - 3 * [1e11, 1e14, 1e17].filter((limit) => Math.abs(Number(text)) >= limit).length;
  const nanos = BigInt(whole + fraction.slice(0, places).padEnd(places, '0'));
  const rest = ((nanos % 1_000_000_000n) + 1_000_000_000n) % 1_000_000_000n;
  return new Date(Number((nanos - rest) / 1_000_000n)).toJSON()?.replace('.000', `.${String(rest).padStart(9, '0')}`);
}

/** @param {string} digits of a fraction */
function decimals(digits) {
  return `.${digits}`.replace(/\.?0*$/, '');
}

module.exports = { date, interval, time, timestamp };
