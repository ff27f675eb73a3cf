'use strict';

// A Date has only milliseconds, and no offset. So one that is parsed from a text stores that text until it is changed.

/** Its constructor returns its argument, so that a derived class adds its private fields to that object. */
class Existing {
  /** @param {object} object */
  constructor(object) {
    return object;
  }
}

/** Private fields, because nothing that compares or copies a Date sees them, and a WeakMap is several times slower. */
class Origin extends Existing {
  #text;
  #time;

  /**
   * @param {Date} date
   * @param {string} text
   */
  constructor(date, text) {
    super(date);
    this.#text = text;
    this.#time = date.getTime();
  }

  /** @param {Date} date */
  static textOf(date) {
    return #text in date && date.#time === /** @type {Date} */ (date).getTime() ? date.#text : undefined;
  }
}

/**
 * Returns the Date of a text of RFC 3339.
 * @param {string} text
 */
function dateOf(text) {
  const date = new Date(text);
  void new Origin(date, text);
  return date;
}

/**
 * Returns the text of a valid Date: the one that dateOf has made it of, unless it was changed since.
 * @param {Date} date
 * @returns {string}
 */
function textOf(date) {
  return Origin.textOf(date) ?? date.toJSON();
}

module.exports = { dateOf, textOf };
