'use strict';

// The methods have the names of big.js. decimal.d.ts describes them.

/** @typedef {Decimal | string | number | bigint} Source */

const NUMBER = /^([-+]?)(?=\.?\d)(\d*)\.?(\d*)(?:[eE]([-+]?\d{1,3}))?$/;
const DEFAULT_PLACES = 16;

class DecimalType {
  /** @param {string} text */
  constructor(text) {
    this.text = text;
  }
}

class Decimal {
  /**
   * @param {Source} value
   * @param {number} [scale] for this file: the places of a BigInt
   */
  constructor(value, scale = 0) {
    const [units, places] = typeof value === 'bigint' ? [value, scale] : parse(value);
    /** @type {bigint} */
    this.units = units;
    /** @type {number} */
    this.scale = places;
    Object.freeze(this);
  }

  /** @type {(precision: number, scale?: number) => DecimalType} */
  static type(precision, scale = 0) {
    return new DecimalType(`DECIMAL(${precision}, ${scale})`);
  }

  /** @param {Source[]} values */
  static max(...values) {
    return values.map(decimalOf).reduce((most, value) => (value.gt(most) ? value : most));
  }

  /** @param {Source[]} values */
  static min(...values) {
    return values.map(decimalOf).reduce((least, value) => (value.lt(least) ? value : least));
  }

  /** @type {(other: Source) => Decimal} */
  plus(other) {
    const term = decimalOf(other);
    const scale = Math.max(this.scale, term.scale);
    return new Decimal(this.units * power(scale - this.scale) + term.units * power(scale - term.scale), scale);
  }

  /** @type {(other: Source) => Decimal} */
  minus(other) {
    return this.plus(decimalOf(other).neg());
  }

  /** @type {(other: Source) => Decimal} */
  times(other) {
    const factor = decimalOf(other);
    return new Decimal(this.units * factor.units, this.scale + factor.scale);
  }

  /** @type {(other: Source, places?: number) => Decimal} */
  div(other, places = DEFAULT_PLACES) {
    const divisor = decimalOf(other);
    return new Decimal(roundedQuotient(this.units * power(divisor.scale + places), divisor.units * power(this.scale)), places);
  }

  /** @type {(places?: number) => Decimal} */
  round(places = 0) {
    return this.div(1n, places);
  }

  /** @returns {Decimal} */
  neg() {
    return new Decimal(-this.units, this.scale);
  }

  /** @returns {Decimal} */
  abs() {
    return this.units < 0n ? this.neg() : this;
  }

  /** @type {(other: Source) => number} */
  cmp(other) {
    const { units } = this.minus(other);
    return Number(units > 0n) - Number(units < 0n);
  }

  /** @type {(other: Source) => boolean} */
  eq(other) {
    return this.cmp(other) === 0;
  }

  /** @type {(other: Source) => boolean} */
  lt(other) {
    return this.cmp(other) < 0;
  }

  /** @type {(other: Source) => boolean} */
  lte(other) {
    return this.cmp(other) <= 0;
  }

  /** @type {(other: Source) => boolean} */
  gt(other) {
    return this.cmp(other) > 0;
  }

  /** @type {(other: Source) => boolean} */
  gte(other) {
    return this.cmp(other) >= 0;
  }

  toFixed(places = this.scale) {
    return this.round(places).toString();
  }

  toNumber() {
    return Number(this.toString());
  }

  toString() {
    const digits = String(magnitude(this.units)).padStart(this.scale + 1, '0');
    const point = digits.length - this.scale;
    return `${this.units < 0n ? '-' : ''}${digits.slice(0, point)}${this.scale > 0 ? '.' : ''}${digits.slice(point)}`;
  }

  toJSON() {
    return this.toString();
  }

  /** @param {string} hint */
  [Symbol.toPrimitive](hint) {
    if (hint === 'string') return this.toString();
    throw new TypeError(`the Decimal ${this.toString()} takes no operators such as + and >: use plus, minus, times, div, gt, lt, eq or Decimal.max`);
  }

  get [Symbol.toStringTag]() {
    return 'Decimal';
  }

  [Symbol.for('nodejs.util.inspect.custom')]() {
    return `Decimal(${this.toString()})`;
  }
}

/** @param {Source} value */
function decimalOf(value) {
  return value instanceof Decimal ? value : new Decimal(value);
}

/**
 * Returns the units and the scale of a value. Throws a TypeError.
 * @param {unknown} value
 * @returns {[bigint, number]}
 */
function parse(value) {
  const match = NUMBER.exec(String(value).trim());
  if (match === null) throw new TypeError(`${require('node:util').inspect(value)} is no decimal number`);
  const [, sign, whole, fraction, exponent = '0'] = match;
  const [units, scale] = [BigInt(sign + whole + fraction), fraction.length - Number(exponent)];
  return scale < 0 ? [units * power(-scale), 0] : [units, scale];
}

/** @param {number} exponent */
function power(exponent) {
  return 10n ** BigInt(exponent);
}

/** @param {bigint} n */
function magnitude(n) {
  return n < 0n ? -n : n;
}

/**
 * Divides, and rounds half away from zero.
 * @param {bigint} dividend
 * @param {bigint} divisor
 */
function roundedQuotient(dividend, divisor) {
  const quotient = (2n * magnitude(dividend) + magnitude(divisor)) / (2n * magnitude(divisor));
  return dividend < 0n === divisor < 0n ? quotient : -quotient;
}

module.exports = { Decimal, DecimalType };
