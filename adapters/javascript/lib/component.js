'use strict';

const configKeys = require('./describe/config_keys');
const { DefinitionError } = require('./errors');
const { misplaced } = require('./diagnostics/hook_names');
const outputs = require('./describe/outputs');
const position = require('./diagnostics/position');
const problem = require('./diagnostics/problem');
const { nearest } = require('./diagnostics/spelling');

/** @import { Outputs, Settings } from './index' */
/** @import { Problem } from './diagnostics/problem' */
/** @import { Session } from './protocol/session' */

/** @typedef {Record<string, any>} Hooks the user's functions by name; their types are only known at run time */
/** @typedef {(...args: any[]) => any} UserFunction */
/**
 * What the user has written: an object with hooks, a class of such objects, a handler (a function with parameters), or
 * a factory (a function without parameters that returns a handler or an object with hooks).
 * @typedef {Hooks | UserFunction | (new () => Hooks) | undefined} UserSource
 */

const TICK_KEY = 'topology.tick.tuple.freq.secs';

/** The definition of a spout or bolt, without its place in a topology. Each task makes hooks of its own from it. */
class Component {
  /**
   * Throws a DefinitionError if the source can't be a component.
   * @param {UserSource} source
   * @param {{ outputs?: Outputs, config?: Settings }} settings
   */
  constructor(source, settings) {
    if (source === undefined || source === null || (typeof source !== 'object' && typeof source !== 'function')) {
      throw new DefinitionError(`${this.kind}() takes a function or an object with functions, not ${source}`);
    }
    this.source = source;
    this.at = position.ofCaller();
    /**
     * Mistakes with which the component can run.
     * @type {Problem[]}
     */
    this.warnings = settings === source ? [] : misplaced(settings, this.hookNames).map((message) => problem.warning(message, this.at));
    this.outputs = outputs.parse(settings.outputs, `a ${this.kind}`);
    this.config = configKeys.expand(settings.config);
    if (this.#isKnown()) this.checkHooks(typeof source === 'function' ? source.prototype : source);
  }

  /**
   * @abstract
   * @returns {'spout' | 'bolt'}
   */
  get kind() {
    throw new Error('a derived class defines it');
  }

  /**
   * The names of hooks of which the component needs one, and the error message if it has none.
   * @abstract
   * @returns {{ names: string[], lacking: string }}
   */
  get needs() {
    throw new Error('a derived class defines it');
  }

  /**
   * The names of all hooks that a task calls.
   * @abstract
   * @returns {string[]}
   */
  get hookNames() {
    throw new Error('a derived class defines it');
  }

  /**
   * The class that runs the hooks in a task.
   * @abstract
   * @returns {new (session: Session, component: any) => object}
   */
  get Runner() {
    throw new Error('a derived class defines it');
  }

  /**
   * The features of gstorm's protocol that only some components take.
   * @returns {string[]}
   */
  get features() {
    return isStormStyle(this.source) ? require('./compat/storm_runner').featuresOf(this.source) : [];
  }

  /**
   * Throws a DefinitionError if the hooks lack the one that the component needs.
   * @param {Hooks} hooks
   */
  checkHooks(hooks) {
    const { names, lacking } = this.needs;
    if (names.some((name) => typeof hooks[name] === 'function')) return;
    throw this.#wrong(lacking + suggestHook(hooks, names));
  }

  /** How to start a task, for the topology description. */
  get implementation() {
    return { type: 'file' };
  }

  /** The name of the class or function, if it has one. */
  get className() {
    return (typeof this.source === 'function' && this.source.name) || undefined;
  }

  /** The hook that a handler becomes. */
  get handlerName() {
    return 'process';
  }

  /**
   * Makes the object that BoltTask or SpoutTask calls.
   * @param {Session} session
   */
  newRunner(session) {
    const Runner = isStormStyle(this.source) ? require('./compat/storm_runner').StormRunner : this.Runner;
    return new Runner(session, this);
  }

  /**
   * Makes the hooks for a task.
   * @returns {Hooks | Promise<Hooks>}
   */
  newHooks() {
    const { source } = this;
    if (typeof source === 'object') return Object.create(source);
    if (isClass(source) || isStormStyle(source)) return new /** @type {new () => Hooks} */ (source)();
    const call = /** @type {UserFunction} */ (source);
    if (!isFactory(call)) return { [this.handlerName]: call };
    const made = call();
    return typeof made?.then === 'function'
      ? made.then((/** @type {unknown} */ later) => this.#hooksOf(later))
      : this.#hooksOf(made);
  }

  /** Reports whether all hooks are known before a task makes them. A class may add some in its constructor or as fields. */
  #isKnown() {
    if (typeof this.source === 'object') return !isStormStyle(this.source);
    if (!isClass(this.source) || isStormStyle(this.source)) return false;
    const words = new RegExp(`\\b(?:constructor|${this.needs.names.join('|')})\\b`);
    for (let one = this.source; one !== Function.prototype && one !== null; one = Object.getPrototypeOf(one))
      if (words.test(Function.prototype.toString.call(one))) return false;
    return true;
  }

  /**
   * @param {unknown} made what a factory has returned
   * @returns {Hooks}
   */
  #hooksOf(made) {
    if (typeof made === 'function') return { [this.handlerName]: made };
    if (typeof made === 'object' && made !== null) return made;
    throw this.#wrong(
      `a function without parameters is taken for a factory, which has to return the ${this.kind}'s handler or an object with hooks`,
    );
  }

  /**
   * Returns an error with the place where the component was declared, because the error may be found later.
   * @param {string} message
   */
  #wrong(message) {
    return Object.assign(new DefinitionError(message), { at: this.at });
  }

  /**
   * Sets the time between ticks.
   * @param {unknown} secs
   */
  tickEvery(secs) {
    if (!(Number(secs) > 0)) throw new DefinitionError(`the time between ticks has to be a number of seconds, it is ${secs}`);
    this.config = { [TICK_KEY]: secs, ...this.config };
  }
}

/**
 * Returns the end of the message about a missing hook: a function with a similar name, or why there is no function at all.
 * @param {Hooks} hooks
 * @param {string[]} names
 */
function suggestHook(hooks, names) {
  /** @type {string[]} */
  const functions = [];
  for (let one = hooks; one && one !== Object.prototype; one = Object.getPrototypeOf(one))
    functions.push(...Object.getOwnPropertyNames(one).filter((name) => name !== 'constructor' && typeof hooks[name] === 'function'));
  const near = names.map((name) => nearest(name, functions)).find(Boolean);
  if (near) return `, but one called ${near}`;
  return functions.length > 0 ? '' : '. Its methods are lost where an object of a class is copied with ...: give the class itself';
}

/** @param {Function} source */
function isClass(source) {
  return /^class\b/.test(Function.prototype.toString.call(source));
}

/**
 * Reports whether a class or object derives from a class of storm.js, Apache's or gstorm's.
 * @param {Hooks | Function} source
 */
function isStormStyle(source) {
  return typeof (('prototype' in source && source.prototype) || source).handleNewCommand === 'function';
}

/** @param {Function} source */
function isFactory(source) {
  return source.length === 0 && !isGenerator(source);
}

/** @param {Function} source */
function isGenerator(source) {
  return /GeneratorFunction$/.test(source.constructor.name);
}

module.exports = { Component, isGenerator };
