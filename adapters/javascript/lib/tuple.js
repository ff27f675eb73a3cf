'use strict';

const { compileFunction } = require('node:vm');
const { isMistake } = require('./diagnostics/missing_field');
const { suggestion } = require('./diagnostics/spelling');

/** @import { Source } from './protocol/batch' */

// The keys are symbols, because a field can have the name of any property of Tuple.
const FIELDS = Symbol('fields');
const KNOWN = Symbol('known');
const DIFFERS = Symbol('differs');
const FIXED = Symbol('fixed');

/**
 * What the classes that classOf makes add to a tuple. DIFFERS reports whether a field has another value than an array has at its position.
 * @typedef {{ [FIELDS]: string[], [KNOWN]?: Set<string>, [FIXED]?: true,
 *   [DIFFERS](values: unknown[]): boolean, [field: string]: unknown }} Kind
 */

/**
 * A tuple as a bolt gets it. Values can be read by field and by position: t.word, t[0], const { word, count } = t. A field takes precedence
 * over a property of this class: if there is a field id, t.id is its value. Reading a name that no tuple of the bolt has is an error: see
 * missing_field.js.
 *
 * All tuples are instances of the derived classes that classOf makes. The fields are a tuple's only own properties, so that { ...t } and
 * Object.keys(t) work. All other data is in private fields.
 */
class Tuple {
  #id;
  #values;
  #source;
  /** @type {unknown[] | undefined} */
  #seen; // a copy of the values, once user code has the array and can change it too
  #settled = false; // acked or failed

  /**
   * @param {string | number} id
   * @param {unknown[]} values
   * @param {Source} source
   */
  constructor(id, values, source) {
    this.#id = id;
    this.#values = values;
    this.#source = source;
  }

  /**
   * Returns the host's id as the host has sent it, which is a number for a tuple of a batch.
   * @param {Tuple} tuple
   */
  static idOf(tuple) {
    return tuple.#id;
  }

  /** @param {Tuple} tuple */
  static valuesOf(tuple) {
    return tuple.#values;
  }

  /**
   * Returns the values, after updating those whose fields user code has assigned.
   * @param {Tuple} tuple
   */
  static currentValues(tuple) {
    const kind = kindOf(tuple);
    const values = tuple.#values;
    const seen = tuple.#seen ?? values;
    if (kind[DIFFERS](seen)) copyAssigned(kind, seen, values);
    return values;
  }

  /** @param {Tuple} tuple */
  static sourceOf(tuple) {
    return tuple.#source;
  }

  /**
   * Marks a tuple as acked or failed. Returns false if it was marked before.
   * @param {Tuple} tuple
   */
  static settle(tuple) {
    if (tuple.#settled) return false;
    tuple.#settled = true;
    return true;
  }

  /** @param {Tuple} tuple */
  static isSettled(tuple) {
    return tuple.#settled;
  }

  /**
   * The names of the values.
   * @returns {string[]}
   */
  get fields() {
    return [];
  }

  get values() {
    const values = currentValues(this);
    this.#seen ??= values.slice();
    return values;
  }

  /** The host's id. */
  get id() {
    return String(idOf(this));
  }

  /** The component that emitted the tuple. */
  get component() {
    return this.#source.comp;
  }

  get stream() {
    return streamOf(this);
  }

  /** The task that emitted the tuple. */
  get task() {
    return this.#source.task;
  }

  /**
   * Returns the value of a field. Throws a RangeError if there is no such field.
   * @param {string} field
   */
  get(field) {
    return fieldOf(this, field);
  }

  /** Returns an object such as {word: 'a', count: 1}. */
  toJSON() {
    return toObject(this);
  }

  [Symbol.iterator]() {
    return currentValues(this)[Symbol.iterator]();
  }

  /**
   * @param {number} _depth
   * @param {import('node:util').InspectOptions} _options
   * @param {typeof import('node:util').inspect} inspect
   */
  [Symbol.for('nodejs.util.inspect.custom')](_depth, _options, inspect) {
    const values = kindOf(this)[FIELDS].length > 0 ? toObject(this) : this.#values;
    return `Tuple ${this.#source.comp}/${streamOf(this)} ${inspect(values)}`;
  }
}

// Functions, because a field can have the name of any method.
const { currentValues, idOf, isSettled, valuesOf, sourceOf, settle } = Tuple;

/** @type {(tuple: Tuple) => Kind} */
const kindOf = (tuple) => /** @type {any} */ (tuple);

/** @param {Tuple} tuple */
const fieldsOf = (tuple) => kindOf(tuple)[FIELDS];

/**
 * Copies the fields that differ from seen to both arrays.
 * @param {Kind} tuple
 * @param {unknown[]} seen
 * @param {unknown[]} values
 */
function copyAssigned(tuple, seen, values) {
  tuple[FIELDS].slice(0, seen.length).forEach((field, i) => {
    if (tuple[field] === seen[i]) return;
    seen[i] = tuple[field];
    values[i] = tuple[field];
  });
}

/** @param {Tuple} tuple */
function streamOf(tuple) {
  return sourceOf(tuple).stream ?? 'default';
}

/**
 * See Tuple.get.
 * @param {Tuple} tuple
 * @param {string} field
 */
function fieldOf(tuple, field) {
  const at = fieldsOf(tuple).indexOf(field);
  if (at >= 0) return currentValues(tuple)[at];
  throw noField(tuple, field);
}

/** @param {Tuple} tuple */
function toObject(tuple) {
  const values = currentValues(tuple);
  return Object.fromEntries(kindOf(tuple)[FIELDS].map((field, i) => [field, values[i]]));
}

/**
 * @param {Tuple} tuple
 * @param {string} field
 */
function noField(tuple, field) {
  const fields = kindOf(tuple)[FIELDS];
  const place = `from ${sourceOf(tuple).comp}, stream ${streamOf(tuple)}`;
  return new RangeError(`the tuple has no field ${field}${suggestion(field, fields)} (${place}: ${fields.join(', ')})`);
}

// The prototype of Tuple is a proxy, whose get is called when a property is read that neither the tuple nor Object.prototype has.
const base = Object.create(Object.prototype);
/**
 * @param {object} _
 * @param {string | symbol} name
 * @param {Tuple} tuple
 */
function get(_, name, tuple) {
  if (typeof name === 'symbol' || name in base) return Reflect.get(base, name, tuple);
  const known = kindOf(tuple)[KNOWN];
  if (!known || known.has(name) || /^\d+$/.test(name) || !isMistake(name, get, known, kindOf(tuple)[FIXED])) return undefined;
  throw noField(tuple, name);
}
Object.setPrototypeOf(Tuple.prototype, new Proxy(base, { get }));

/**
 * Makes a class of tuples, which has an own property for each field and a getter for each position.
 * @param {string[]} fields
 * @param {number} size the number of values
 * @param {Set<string>} [known] the fields of all tuples that the bolt gets, if the host has sent them
 * @returns {new (id: string | number, values: unknown[], source: Source) => Tuple}
 */
function classOf(fields, size, known) {
  const named = fields.slice(0, size);
  const { made, differs } = compile(named);
  Object.defineProperties(made.prototype, {
    [FIELDS]: { value: fields },
    [KNOWN]: { value: known },
    [DIFFERS]: { value: differs },
    fields: { get: () => fields, configurable: true },
  });
  for (let i = 0; i < size; i++) {
    const read = /** @this {Tuple} */ function () {
      return currentValues(this)[i];
    };
    Object.defineProperty(made.prototype, i, { get: read, configurable: true });
  }
  // Without these, the constructor's assignments would reach inherited accessors or the proxy, which takes 50 times as long.
  for (const field of named) Object.defineProperty(made.prototype, field, { value: undefined, writable: true, configurable: true });
  return made;
}

/**
 * Returns classOf for the rows of a table. They have no properties of a tuple that would hide a missing field. They always have the same
 * fields, so user code that allows for a missing one is mistaken too.
 * @param {string[]} fields
 */
function rowClassOf(fields) {
  const made = classOf(fields, fields.length, new Set(fields));
  const refuse = /** @type {(name: string) => PropertyDescriptor} */ (name) => ({
    /** @this {Tuple} */
    get() {
      throw noField(this, name);
    },
  });
  for (const name of ['id', 'task', 'component', 'stream']) {
    if (!fields.includes(name)) Object.defineProperty(made.prototype, name, refuse(name));
  }
  Object.defineProperty(made.prototype, FIXED, { value: true });
  return made;
}

/**
 * Generates the code that names each field, because V8 is several times slower with computed names.
 * @param {string[]} fields
 * @returns {{ made: ReturnType<typeof classOf>, differs: Kind[typeof DIFFERS] }}
 */
function compile(fields) {
  const places = fields.flatMap((field, i) => (fields.lastIndexOf(field) === i ? [[`this[${JSON.stringify(field)}]`, `values[${i}]`]] : []));
  const code = `'use strict';
    class Tuple extends Base {
      constructor(id, values, source) {
        super(id, values, source);
        ${places.map(([field, value]) => `${field} = ${value};`).join('\n')}
      }
    }
    function differs(values) {
      return ${places.map(([field, value]) => `${field} !== ${value} || `).join('')}false;
    }
    return { made: Tuple, differs };`;
  return compileFunction(code, ['Base'])(Tuple);
}

/**
 * Reports whether a tuple is one of the ticks that the host sends every topology.tick.tuple.freq.secs.
 * @param {Source} source
 */
function isTick(source) {
  return source.stream === '__tick' && source.comp === '__system';
}

module.exports = { Tuple, classOf, currentValues, fieldOf, fieldsOf, idOf, isSettled, settle, isTick, rowClassOf, streamOf, valuesOf };
