'use strict';

const { isMistake, linesOf, warnOfNearMiss } = require('./missing_field');
const position = require('./position');
const { nearMiss, suggestion } = require('./spelling');

/** @import { Place } from './position' */

const CHANGE_FIELDS = ['operation', 'old', 'new', 'initial'];
// How many rows a task watches. Later ones cost nothing.
const WATCHED_ROWS = 10_000;
// The names of properties that code may read: t.name, t['name'], { name }.
const READ = /(?:\.\s*|\[\s*['"`])([\w$]+)|[{,]\s*([\w$]+)(?=\s*[,}:=])/g;
// The names that code reads of the rows of a change: c.new.name, c.old?.name, (c.new ?? c.old).name.
const READ_OF_CHANGE = /\b(?:old|new)[)!]*\??\.([\w$]+)/g;
// The names whose presence code tests: 'name' in t, Object.hasOwn(t, 'name').
const TESTED = /['"`]([\w$]+)['"`]\s*in\b|hasOwn[^)]*?['"`]([\w$]+)/g;

/**
 * Warns when user code reads a misspelt field of the rows of a window, an aggregate or a writer.
 *
 * The rows must stay plain objects, because database drivers, structuredClone and state refuse proxies or other prototypes. So a row gets a
 * hidden getter for each name in the user's source that is close to a field. Most programs have no such name.
 */
class RowTypos {
  #handler;
  #at;
  #left = WATCHED_ROWS;
  /** @type {Set<string>} */
  #fields = new Set();
  /** @type {string[] | undefined} */
  #names;
  /** @type {[name: string, trap: PropertyDescriptor][]} */
  #traps = [];

  /**
   * @param {Function | undefined} handler the function that gets the rows
   * @param {Place | undefined} at where it is declared; helpers in that file are covered too
   */
  constructor(handler, at) {
    this.#handler = handler;
    this.#at = at;
  }

  /**
   * Prepares rows for the handler and returns them.
   * @param {any} rows
   * @returns {any}
   */
  watch(rows) {
    if (this.#left === 0 || !Array.isArray(rows)) return rows;
    const watched = rows.slice(0, this.#left).filter((row) => typeof row === 'object' && row !== null);
    this.#left = Math.max(0, this.#left - rows.length);
    const known = this.#fields.size;
    for (const row of watched) for (const field of Object.keys(row)) this.#fields.add(field);
    if (this.#fields.size > known) this.#makeTraps();
    for (const [name, trap] of this.#traps) for (const row of watched) if (!(name in row)) Reflect.defineProperty(row, name, trap);
    return rows;
  }

  #makeTraps() {
    const fields = [...this.#fields];
    this.#names ??= namesIn([this.#handler, ...((this.#at && linesOf(this.#at.file)) ?? [])].join('\n'));
    const suspects = this.#names.filter((name) => !this.#fields.has(name) && nearMiss(name, fields) !== undefined);
    this.#traps = suspects.map((name) => [name, trapFor(name, fields)]);
  }
}

/**
 * Returns a function that makes it an error to read a field that a row of a change lacks. As in RowTypos, the row gets hidden getters.
 * @param {(Function | undefined)[]} handlers that get the changes
 * @param {Place | undefined} at where they are declared; helpers in that file are covered too
 * @returns {(row: Record<string, unknown>) => void} all its rows must have the same fields
 */
function changeGuard(handlers, at) {
  /** @type {[name: string, trap: PropertyDescriptor][] | undefined} */
  let traps;
  const trapsFor = (/** @type {Record<string, unknown>} */ row) => {
    const file = ((at && linesOf(at.file)) ?? []).join('\n');
    const reads = [...file.matchAll(READ_OF_CHANGE)].map(([, name]) => `.${name}`);
    const tests = [...file.matchAll(TESTED)].map(([text]) => text);
    const missing = namesIn([...handlers, ...reads, ...tests].join('\n')).filter((name) => !(name in row) && !CHANGE_FIELDS.includes(name));
    return missing.map((name) => /** @type {[string, PropertyDescriptor]} */ ([name, refusalFor(name, Object.keys(row))]));
  };
  return (row) => {
    for (const [name, trap] of (traps ??= trapsFor(row))) Reflect.defineProperty(row, name, trap);
  };
}

/**
 * Returns a property that behaves like a missing one, but throws if the user's own code reads it by its name.
 * @param {string} name
 * @param {string[]} fields
 * @returns {PropertyDescriptor}
 */
function refusalFor(name, fields) {
  const known = new Set(fields);
  const get = () => {
    if (!isMistake(name, get, known, true)) return undefined;
    throw new RangeError(`the row of the change has no field ${name}${suggestion(name, fields)} (it has: ${fields.join(', ')})`);
  };
  return { ...trapFor(name, fields), get };
}

/**
 * Returns the names of the properties that a source reads without testing for their presence, which a getter would falsify.
 * @param {string} source
 */
function namesIn(source) {
  /** @type {(pattern: RegExp) => Set<string>} */
  const find = (pattern) => new Set([...source.matchAll(pattern)].map((match) => match[1] ?? match[2]));
  const tested = find(TESTED);
  return [...find(READ)].filter((name) => !tested.has(name));
}

/**
 * Returns a property that behaves like a missing one, but warns when it is first read.
 * @param {string} name
 * @param {string[]} fields
 * @returns {PropertyDescriptor}
 */
function trapFor(name, fields) {
  let isRead = false;
  return {
    configurable: true,
    get() {
      if (!isRead) warnOfNearMiss(name, fields, position.ofCaller());
      isRead = true;
      return undefined;
    },
    set(value) {
      Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
    },
  };
}

module.exports = { CHANGE_FIELDS, RowTypos, changeGuard };
