'use strict';

const { bolt } = require('../bolt');
const { EmitError } = require('../errors');
const { ORDERED_KEY, apply, inArrivalOrder, run, stagesOf, stepsOf } = require('./flow_bolt');
const { StreamTypes } = require('../types/stream_types');
const { isThenable } = require('../runtime/thenable');

/** @import { BoltContext } from '../index' */

const VECTORIZED_KEY = 'gstorm.vectorized';

/**
 * Returns the bolt that answers the calls of a function of SQL; see spec/sql.md.
 * @param {Function} called
 * @param {(ctx: BoltContext) => void} [prepared] is called before the first call
 */
function functionBolt(called, prepared) {
  let runStages = run;
  let isVectorized = false;
  const columns = (/** @type {any[]} */ calls) =>
    called(...Array.from(calls[0].arguments, (_, place) => calls.map((call) => call.arguments[place])));
  const results = (/** @type {unknown} */ returned, /** @type {unknown} */ passed) =>
    [[(isVectorized ? columnOf(returned, 1)[0] : returned) ?? null, passed]];
  const row = (/** @type {any} */ call) => {
    if (call.arguments === null) return [[null, call.row]]; // a retraction
    const returned = isVectorized ? columns([call]) : called(...call.arguments);
    return isThenable(returned) ? Promise.resolve(returned).then((settled) => results(settled, call.row)) : results(returned, call.row);
  };
  const made = bolt({
    outputs: ['result', 'row'],
    prepare(/** @type {BoltContext} */ ctx) {
      const { conf } = ctx;
      prepared?.(ctx);
      if (conf[ORDERED_KEY]) runStages = inArrivalOrder();
      isVectorized = conf[VECTORIZED_KEY] === true;
    },
    process: (/** @type {unknown} */ call, /** @type {BoltContext} */ ctx) => runStages([() => row(call)], [], ctx),
  });
  made.warnsOfTypes = false; // the user can't declare its fields
  made.computing = { row, columns, called, origin: called };
  return made;
}

/**
 * Returns the bolt that runs steps of a flow over a table as a function of SQL; see spec/flows.md.
 * @param {import('./flow_steps').Step} last
 * @param {import('./flow_bolt').Plan[]} planned
 * @param {string[]} fields those of the arguments
 * @param {number[]} places of the fields that a result has
 * @param {Record<string, number>} untyped the places in a result of the fields without a type
 */
function stepsFunction(last, planned, fields, places, untyped) {
  const steps = stepsOf(last, planned, true);
  const stages = stagesOf(steps, fields);
  const untypedPlaces = Object.values(untyped);
  /** @type {StreamTypes | undefined} */
  let types;
  const results = (/** @type {unknown[][]} */ rows) =>
    rows.map((row) => {
      const result = places.map((place) => row[place] ?? null);
      types?.check(untypedPlaces.map((place) => result[place]));
      return result;
    });
  const call = (/** @type {unknown[]} */ ...values) => {
    const rows = apply(stages, [values], undefined, []);
    return isThenable(rows) ? rows.then(results) : results(rows);
  };
  const made = functionBolt(call, (ctx) => {
    if (untypedPlaces.length > 0) types = new StreamTypes(Object.keys(untyped), {}, (message) => ctx.log.warn(message));
  });
  if (made.computing) made.computing.origin = steps.filter((step) => step.call).pop()?.call;
  return made;
}

/**
 * Returns the results of a vectorized function for so many rows. Throws an EmitError.
 * @param {any} returned
 * @param {number} rows
 * @returns {unknown[]}
 */
function columnOf(returned, rows) {
  const list = ArrayBuffer.isView(returned) ? Array.from(/** @type {any} */ (returned)) : returned;
  if (Array.isArray(list) && list.length === rows) return list;
  const found = Array.isArray(list) ? `a list of ${list.length}` : require('node:util').inspect(list).slice(0, 60);
  throw new EmitError(`a vectorized function has to return a list with a result for each row: it got ${rows} and returned ${found}`);
}

module.exports = { VECTORIZED_KEY, columnOf, functionBolt, stepsFunction };
