'use strict';

const { DefinitionError } = require('./errors');
const { versionOptions } = require('./stateful/states');

/** @import { Definition } from './describe/definition' */
/** @import { Call, Step, Steps } from './flows/flow_steps' */
/** @import { ComponentOptions, VersionOptions } from './index' */

/** @typedef {string | string[]} Names */
/** @typedef {(...args: any[]) => unknown} UserFunction */

/**
 * What flows need of their topology.
 * @typedef {object} Plan
 * @property {Steps} steps
 * @property {(id: string, bolt: unknown, options?: ComponentOptions) => Definition} bolt declares a bolt
 */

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

  /** @type {(fields: Names, call: UserFunction) => Flow} */
  map(fields, call) {
    return this.#code('map', fields, call);
  }

  /** @type {(fields: Names, call: UserFunction) => Flow} */
  flatMap(fields, call) {
    return this.#code('flat_map', fields, call);
  }

  /** @type {(fields: Names, call: UserFunction) => Flow} */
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

  /** @param {Flow[]} others */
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

  /** @param {number} length */
  tumblingWindow(length) {
    return this.#after({ op: 'window', options: { length } });
  }

  /**
   * @param {number} length
   * @param {number} slide
   */
  slidingWindow(length, slide) {
    return this.#after({ op: 'window', options: { length, slide } });
  }

  count(name = 'count') {
    return this.#after({ op: 'count', names: [name] });
  }

  /** @param {string} field */
  sum(field, name = field) {
    return this.#after({ op: 'sum', names: [name], options: { field } });
  }

  /**
   * @param {Names | Record<string, string>} what
   * @param {UserFunction} [call]
   */
  aggregate(what, call) {
    if (typeof what !== 'object' || Array.isArray(what)) return this.#code('aggregate', what, call);
    return this.#after({ op: 'aggregate', names: Object.keys(what), options: { aggregates: Object.values(what) } });
  }

  /**
   * @param {number} n
   * @param {{ by: string }} options
   */
  top(n, { by }) {
    return this.#after({ op: 'top', names: [by], options: { n } });
  }

  /** @type {(name: string, call: UserFunction, options?: VersionOptions) => Flow} */
  persistentAggregate(name, call, { version, migrate, ...others } = {}) {
    const [unknown] = Object.keys(others);
    if (unknown) throw new DefinitionError(`unknown option ${unknown} of persistentAggregate, which has version and migrate`);
    const flow = this.#code('persistent_aggregate', name, call);
    Object.assign(flow.#step, { options: versionOptions({ version, migrate }), versions: { version, migrate } });
    return flow;
  }

  /**
   * @param {Flow} other
   * @param {string} name
   */
  stateQuery(other, name) {
    return this.#after({ op: 'state_query', names: [name] }, [other]);
  }

  return() {
    return this.#after({ op: 'return' });
  }

  /**
   * @param {Flow} other
   * @param {{ on: Names, within?: number, table?: boolean, left?: boolean }} options
   */
  join(other, { on, within, table, left }) {
    const options = { within: within ?? null, table: Boolean(table), left: Boolean(left) };
    return this.#after({ op: 'join', names: [on].flat(), options }, [other]);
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
   * @param {Call} call
   * @param {Flow[]} others the flows in its arguments
   */
  #after(call, others = []) {
    return new Flow(this.#plan, this.#plan.steps.add(call, [this, ...others].map((flow) => flow.#step)));
  }

  /**
   * @param {string} op
   * @param {Names} fields
   * @param {UserFunction} [call]
   */
  #code(op, fields, call) {
    const names = [fields].flat();
    if (names.some((name) => typeof name !== 'string'))
      throw new DefinitionError(`${op} needs the names of its fields first: 'word', or ['word', 'n']`);
    if (typeof call !== 'function') throw new DefinitionError(`${op} needs a function`);
    return this.#after({ op, names, call });
  }
}

module.exports = { Flow };
