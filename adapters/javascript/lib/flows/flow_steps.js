'use strict';

const position = require('../diagnostics/position');
const { describeCode } = require('./code_digest');
const wire = require('../protocol/wire_values');

/** @import { Definition } from '../describe/definition' */
/** @import { Place } from '../diagnostics/position' */

/**
 * One call of a flow's method.
 * @typedef {object} Call
 * @property {string} op
 * @property {string[]} [names] the fields in its arguments
 * @property {Record<string, string>} [types] those that it declares, by field
 * @property {Record<string, unknown>} [options] the other arguments
 * @property {Definition} [definition] the component of stream and to
 * @property {(...args: any[]) => unknown} [call] the user's function
 * @property {Function[]} [functions] those that sqlFlow was given
 * @property {import('../index').VersionOptions} [versions] the options of its state, if it has one
 */
/**
 * A recorded call. from: the steps of the flow that was called and of those in the arguments. path: the calls that lead to it.
 * @typedef {Call & { from: Step[], names: string[], path: string, key: string, at?: Place }} Step
 */

/** The recorded calls of a topology's flows. gstorm makes components of them; spec/flows.md has the protocol. */
class Steps {
  /** @type {Step[]} */
  #steps = [];
  /** @type {Map<string, number>} */
  #paths = new Map();

  /**
   * Records a call and returns its step. The key does not depend on the order of unrelated calls.
   * @param {Call} call
   * @param {Step[]} from
   */
  add({ names = [], ...call }, from) {
    const path = call.definition?.id ?? [...from.slice(0, 1).map((step) => step.path), call.op, ...names].join(' ');
    const number = (this.#paths.get(path) ?? 0) + 1;
    this.#paths.set(path, number);
    const step = { ...call, names, from, path, key: `${path} ${number}`, at: position.ofCaller() };
    this.#steps.push(step);
    return step;
  }

  /** @param {string} key */
  find(key) {
    return this.#steps.find((step) => step.key === key);
  }

  /**
   * Reports whether a step has this name.
   * @param {string} name
   */
  hasName(name) {
    return this.#steps.some(({ op, options }) => op === 'name' && options?.name === name);
  }

  /** Returns the steps as the topology description has them. */
  toJSON() {
    return this.#steps.map(({ op, from, names, types, options = {}, definition, key, at, call, functions }) => ({
      op,
      from: from.map((step) => this.#steps.indexOf(step)),
      fields: names.map(String),
      types,
      options: definition?.tasks === undefined ? JSON.parse(wire.dumpOne(options, `the options of ${op}`)) : { fixed_tasks: true },
      component: definition?.id,
      key,
      ...(call && describeCode(call, at, this.#steps[0].at?.file)),
      ...(functions?.length && { code: functions.map((each) => describeCode(each, at).code).join('') }),
      at,
    }));
  }
}

module.exports = { Steps };
