'use strict';

const { CLEAN } = require('./wire_values');

const CAPACITY = 64 * 1024;
// Up to this length, writing the characters one by one is faster than a call into Node.
const SHORT = 24;
const INT32_MAX = 0x7fffffff;
const MAX_DIGITS = 10; // of INT32_MAX
// Larger integers are written as two numbers, of which the second one has 9 digits.
const BILLION = 1e9;
const [SPACE, QUOTE, COMMA, ZERO, OPEN, BACKSLASH, CLOSE, TILDE] = [0x20, 0x22, 0x2c, 0x30, 0x5b, 0x5c, 0x5d, 0x7e];

/**
 * A buffer of JSON text, as UTF-8. Writing short strings straight into the buffer is faster than joining them to one string that is encoded
 * afterwards.
 */
class Bytes {
  #buffer = Buffer.allocUnsafeSlow(CAPACITY);
  #length = 0;

  get length() {
    return this.#length;
  }

  /**
   * Removes everything after this length.
   * @param {number} length
   */
  truncate(length) {
    this.#length = length;
  }

  /** The content. It is valid until the next write. */
  get all() {
    return this.#buffer.subarray(0, this.#length);
  }

  clear() {
    this.#length = 0;
    if (this.#buffer.length > CAPACITY) this.#buffer = Buffer.allocUnsafeSlow(CAPACITY);
  }

  /**
   * Writes any text.
   * @param {string} text
   */
  text(text) {
    this.#reserve(3 * text.length);
    if (text.length > SHORT || !this.#ascii(text)) this.#length += this.#buffer.write(text, this.#length, 'utf8');
  }

  /**
   * Writes the values of a tuple as an array. Returns false, and writes nothing, if plain does not take one of them.
   * @param {unknown[]} values
   */
  row(values) {
    const start = this.#length;
    this.#byte(OPEN);
    for (let i = 0; i < values.length; i++) {
      if (i > 0) this.#byte(COMMA);
      if (!this.plain(values[i])) {
        this.#length = start;
        return false;
      }
    }
    this.#byte(CLOSE);
    return true;
  }

  /**
   * Writes a comma and a tuple of one short string. Returns false, and writes nothing, if the string needs escapes or is long.
   * @param {string} string
   */
  nextRow(string) {
    const { length } = string;
    if (length > SHORT) return false;
    this.#reserve(length + 5);
    const buffer = this.#buffer;
    let at = this.#length;
    buffer[at++] = COMMA;
    buffer[at++] = OPEN;
    buffer[at++] = QUOTE;
    for (let i = 0; i < length; i++) {
      const code = string.charCodeAt(i);
      if (code < SPACE || code === QUOTE || code === BACKSLASH || code > TILDE) return false;
      buffer[at++] = code;
    }
    buffer[at++] = QUOTE;
    buffer[at++] = CLOSE;
    this.#length = at;
    return true;
  }

  /** @param {number} number a finite one */
  number(number) {
    if (!Number.isInteger(number) || number < 0 || number > Number.MAX_SAFE_INTEGER) return this.text(String(number));
    if (number <= INT32_MAX) return this.#digits(number);
    const billions = Math.floor(number / BILLION);
    this.#digits(billions);
    return this.#nineDigits(number - billions * BILLION);
  }

  /**
   * Writes a string, a boolean, a finite number or null. Returns false, and writes nothing, for other values. Calls no user code.
   * @param {unknown} value
   */
  plain(value) {
    switch (typeof value) {
      case 'string':
        this.#string(value);
        return true;
      case 'number':
        if (!Number.isFinite(value)) return false;
        this.number(value);
        return true;
      case 'boolean':
        this.text(value ? 'true' : 'false');
        return true;
      default:
        if (value !== null) return false;
        this.text('null');
        return true;
    }
  }

  /**
   * Writes a text if it is ASCII, and returns whether it is. The caller has reserved the space.
   * @param {string} text
   */
  #ascii(text) {
    const buffer = this.#buffer;
    let at = this.#length;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code > TILDE) return false;
      buffer[at++] = code;
    }
    this.#length = at;
    return true;
  }

  /** @param {string} string */
  #string(string) {
    const put = string.length <= SHORT ? this.#short(string) : this.#long(string);
    if (!put) this.text(JSON.stringify(string));
  }

  /**
   * Writes a string if it needs no escapes, and returns whether it does not.
   * @param {string} string
   */
  #short(string) {
    const { length } = string;
    this.#reserve(length + 2);
    const buffer = this.#buffer;
    let at = this.#length;
    buffer[at++] = QUOTE;
    for (let i = 0; i < length; i++) {
      const code = string.charCodeAt(i);
      if (code < SPACE || code === QUOTE || code === BACKSLASH || code > TILDE) return false;
      buffer[at++] = code;
    }
    buffer[at++] = QUOTE;
    this.#length = at;
    return true;
  }

  /**
   * Does the same with calls into Node.
   * @param {string} string
   */
  #long(string) {
    if (!CLEAN.test(string)) return false;
    const { length } = string;
    this.#reserve(length + 2);
    const buffer = this.#buffer;
    const at = this.#length;
    buffer[at] = QUOTE;
    buffer.write(string, at + 1, 'latin1');
    buffer[at + 1 + length] = QUOTE;
    this.#length = at + length + 2;
    return true;
  }

  /** @param {number} byte */
  #byte(byte) {
    this.#reserve(1);
    this.#buffer[this.#length++] = byte;
  }

  /** @param {number} number an integer from 0 to INT32_MAX */
  #digits(number) {
    this.#reserve(MAX_DIGITS);
    const buffer = this.#buffer;
    let end = this.#length + 1;
    for (let rest = number; rest > 9; rest = (rest / 10) | 0) end++;
    this.#length = end;
    for (let rest = number | 0; ; ) {
      const tens = (rest / 10) | 0;
      buffer[--end] = ZERO + rest - 10 * tens;
      if (tens === 0) return;
      rest = tens;
    }
  }

  /** @param {number} number an integer below a billion */
  #nineDigits(number) {
    this.#reserve(9);
    const buffer = this.#buffer;
    const begin = this.#length;
    for (let at = begin + 8, rest = number | 0; at >= begin; at--) {
      const tens = (rest / 10) | 0;
      buffer[at] = ZERO + rest - 10 * tens;
      rest = tens;
    }
    this.#length = begin + 9;
  }

  /** @param {number} size */
  #reserve(size) {
    const needed = this.#length + size;
    if (needed <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(needed, 2 * this.#buffer.length));
    this.#buffer.copy(larger, 0, 0, this.#length);
    this.#buffer = larger;
  }
}

module.exports = { Bytes };
