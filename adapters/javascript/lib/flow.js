'use strict';

const { DefinitionError } = require('./errors');
const { rulesOf } = require('./describe/error_rules');
const schema = require('./types/schema');
const { versionOptions } = require('./stateful/states');

/** @import { Definition } from './describe/definition' */
/** @import { Call, Step, Steps } from './flows/flow_steps' */
/** @import { ComponentOptions, VersionOptions } from './index' */

/** @typedef {string | readonly string[]} Names */
/** @typedef {Names | Record<string, unknown>} Fields names, or a schema */
/** @typedef {(...args: any[]) => unknown} UserFunction */

/**
 * What flows need of their topology.
 * @typedef {object} Plan
 * @property {Steps} steps
 * @property {(id: string, bolt: unknown, options?: ComponentOptions) => Definition} bolt declares a bolt
 */

const ALIGNED = ['zone', 'offset', 'early', 'lateness']; // the options of windows that start together for all groups

/**
 * The tuples of a spout or of a step. Each method returns the flow behind one more step. Steps that follow each other without a grouping
 * are one bolt, so that no tuple leaves the process between them.
 */
class Flow {
  #plan;
  #step;

  /**
   * @param {Plan} plan
   * @param {Step} step the last one
   */
  constructor(plan, step) {
    this.#plan = plan;
    this.#step = step;
  }

  /** @type {(fields: Fields, call: UserFunction) => Flow} */
  map(fields, call) {
    return this.#code('map', fields, call);
  }

  /** @type {(fields: Fields, call: UserFunction) => Flow} */
  flatMap(fields, call) {
    return this.#code('flat_map', fields, call);
  }

  /** @type {(fields: Fields, call: UserFunction) => Flow} */
  each(fields, call) {
    return this.#code('each', fields, call);
  }

  /** @param {UserFunction} call */
  filter(call) {
    return this.#code('filter', [], call);
  }

  /** @param {UserFunction} call */
  peek(call) {
    return this.#code('peek', [], call);
  }

  /** @param {Names[]} fields */
  project(...fields) {
    return this.#after({ op: 'project', names: fields.flat() });
  }

  /** @param {any[]} others flows; their declared type has no private members */
  merge(...others) {
    return others.length === 0 ? this : this.#after({ op: 'merge' }, others);
  }

  /** @param {Names[]} fields */
  groupBy(...fields) {
    return this.#after({ op: 'group_by', names: fields.flat() });
  }

  shuffle() {
    return this.#after({ op: 'shuffle' });
  }

  global() {
    return this.#after({ op: 'global' });
  }

  broadcast() {
    return this.#after({ op: 'broadcast' });
  }

  /** @param {number} tasks */
  parallelism(tasks) {
    this.#after({ op: 'parallelism', options: { n: tasks ?? null } });
    return this;
  }

  /** @param {string} name */
  name(name) {
    this.#after({ op: 'name', options: { name: name ?? null } });
    return this;
  }

  /** @type {(tuples: number, options?: { ordered?: boolean }) => Flow} */
  concurrency(tuples, { ordered = true } = {}) {
    this.#after({ op: 'concurrency', options: { n: Number.isFinite(tuples) ? tuples : String(tuples), ordered: Boolean(ordered) } });
    return this;
  }

  /** @type {(...classes: unknown[]) => Flow} */
  retryOn(...classes) {
    this.#after({ op: 'errors', options: rulesOf('retryOn', classes) });
    return this;
  }

  /** @type {(...classes: unknown[]) => Flow} */
  deadLetterOn(...classes) {
    this.#after({ op: 'errors', options: rulesOf('deadLetterOn', classes) });
    return this;
  }

  /** @type {(length: number, options?: object) => Flow} */
  tumblingWindow(length, options) {
    return this.#after({ op: 'window', options: { length, ...known('tumblingWindow', options, ALIGNED) } });
  }

  /** @type {(length: number, slide: number, options?: object) => Flow} */
  slidingWindow(length, slide, options) {
    return this.#after({ op: 'window', options: { length, slide, ...known('slidingWindow', options, ALIGNED) } });
  }

  /** @type {(unit: string, options?: object) => Flow} */
  calendarWindow(unit, options) {
    return this.#after({ op: 'window', options: { calendar: unit ?? null, ...known('calendarWindow', options, ALIGNED) } });
  }

  /** @type {(gap: number, options?: object) => Flow} */
  sessionWindow(gap, options) {
    return this.#after({ op: 'window', options: { gap: gap ?? null, ...known('sessionWindow', options, ['zone', 'early', 'lateness']) } });
  }

  /** @type {(tuples: number, options?: object) => Flow} */
  countWindow(tuples, options) {
    return this.#after({ op: 'window', options: { tuples: tuples ?? null, ...known('countWindow', options, ['slide', 'zone', 'early']) } });
  }

  finals() {
    return this.#after({ op: 'finals' });
  }

  late() {
    return this.#after({ op: 'late' });
  }

  /** @param {object} [options] */
  dedupe(options) {
    return this.#firstOfKey('dedupe', options);
  }

  /** @param {object} options */
  once(options) {
    return this.#firstOfKey('once', options);
  }

  /** @type {(steps: object[], options: object) => Flow} */
  match(steps, options) {
    const { fields, ...others } = known('match', options, ['within', 'fields']);
    if (typeof fields !== 'object' || Array.isArray(fields))
      throw new DefinitionError("match takes an expression for each field, as in fields: { user: 'a.user' }");
    return this.#after({ op: 'match', names: Object.keys(fields), options: { steps, expressions: Object.values(fields), ...others } });
  }

  count(name = 'count') {
    return this.#after({ op: 'count', names: [name] });
  }

  /** @param {string} field */
  sum(field, name = field) {
    return this.#after({ op: 'sum', names: [name], options: { field } });
  }

  /**
   * @param {Fields} what
   * @param {UserFunction} [call]
   */
  aggregate(what, call) {
    if (typeof what !== 'object' || Array.isArray(what) || (call && schema.isSchema(what))) return this.#code('aggregate', what, call);
    return this.#after({ op: 'aggregate', names: Object.keys(what), options: { aggregates: Object.values(what) } });
  }

  /**
   * @param {number} n
   * @param {{ by: string | readonly string[] }} options
   */
  top(n, { by }) {
    return this.#after({ op: 'top', names: [by].flat(), options: { n } });
  }

  /** @type {(name: Fields, call: UserFunction, options?: VersionOptions) => Flow} */
  persistentAggregate(name, call, options) {
    if (schema.isObject(name) && Object.keys(name).length !== 1)
      throw new DefinitionError("persistentAggregate makes one field, as in 'total' or { total: BigInt }");
    return this.#code('persistent_aggregate', name, call).#withState('persistentAggregate', options);
  }

  /** @type {(fields: Fields, call: UserFunction, options?: VersionOptions) => Flow} */
  mapWithState(fields, call, options) {
    return this.#code('map_with_state', fields, call).#withState('mapWithState', options);
  }

  orderByTime() {
    return this.#after({ op: 'order_by_time' });
  }

  /**
   * Gives the last step the options of its state.
   * @param {string} method
   * @param {VersionOptions} [options]
   */
  #withState(method, { version, migrate, ...others } = {}) {
    const [unknown] = Object.keys(others);
    if (unknown) throw new DefinitionError(`unknown option ${unknown} of ${method}, which has version and migrate`);
    Object.assign(this.#step, { options: versionOptions({ version, migrate }), versions: { version, migrate } });
    return this;
  }

  /**
   * @param {any} other a flow; its declared type has no private members
   * @param {string} name
   */
  stateQuery(other, name) {
    return this.#after({ op: 'state_query', names: [name] }, [other]);
  }

  return() {
    return this.#after({ op: 'return' });
  }

  /**
   * @param {any} other a flow; its declared type has no private members
   * @param {Omit<import('./index').JoinOptions, 'on'> & { on: Names | object }} options
   */
  join(other, { on, within, table, left, outer, lateness }) {
    const options = { within: within ?? null, table: Boolean(table), left: Boolean(left), lateness, ...(outer && { outer: true }) };
    if (!schema.isObject(on)) return this.#after({ op: 'join', names: /** @type {string[]} */ ([on].flat()), options }, [other]);
    return this.#after({ op: 'join', names: Object.keys(on), options: { ...options, right: Object.values(on) } }, [other]);
  }

  /** @param {object} [options] */
  changes(options) {
    return this.#after({ op: 'changes', options: { initial: Boolean(known('changes', options, ['initial']).initial) } });
  }

  /**
   * Returns the flow after a step that the topology's builder records.
   * @param {Plan} plan
   * @param {Call} call
   * @param {Flow[]} from
   */
  static after(plan, call, from) {
    return new Flow(plan, plan.steps.add(call, from.map((flow) => flow.#step)));
  }

  /**
   * @param {string} id
   * @param {unknown} bolt
   * @param {ComponentOptions} [options]
   */
  to(id, bolt, options) {
    return this.#after({ op: 'to', definition: this.#plan.bolt(id, bolt, options) });
  }

  /**
   * @param {string} op
   * @param {object} [options]
   */
  #firstOfKey(op, options) {
    const { by = [], ...others } = known(op, options, ['by', 'within']);
    return this.#after({ op, names: [by].flat(), options: others });
  }

  /**
   * @param {Call} call
   * @param {Flow[]} others the flows in its arguments
   */
  #after(call, others = []) {
    return Flow.after(this.#plan, call, [this, ...others]);
  }

  /**
   * @param {string} op
   * @param {Fields} fields
   * @param {UserFunction} [call]
   */
  #code(op, fields, call) {
    const { fields: names, types } = schema.isObject(fields) ? schema.parse(fields) : { fields: [fields].flat(), types: undefined };
    if (names.some((name) => typeof name !== 'string'))
      throw new DefinitionError(`${op} needs the names of its fields first: 'word', or ['word', 'n']`);
    if (typeof call !== 'function') throw new DefinitionError(`${op} needs a function`);
    return this.#after({ op, names, types, call });
  }
}

/**
 * Returns the options of a method that have a value. Throws a DefinitionError for one that the method does not have.
 * @param {string} method
 * @param {unknown} options
 * @param {string[]} names
 * @returns {Record<string, any>}
 */
function known(method, options, names) {
  if (options === undefined || options === null) return {};
  if (typeof options !== 'object' || Array.isArray(options))
    throw new DefinitionError(`${method} takes its options as an object: { ${names.join(', ')} }`);
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown) throw new DefinitionError(`unknown option ${unknown} of ${method}, which has ${names.join(', ')}`);
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined && value !== null));
}

module.exports = { Flow };
