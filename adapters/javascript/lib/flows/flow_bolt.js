'use strict';

const { bolt } = require('../bolt');
const { IS_WAITING, ON_ABANDON } = require('../runtime/call_limit');
const { EmitError } = require('../errors');
const { byNames, isRecord, nestingWarning } = require('../runtime/named_values');
const { checkReturn } = require('../diagnostics/missing_return');
const outputs = require('../describe/outputs');
const { located } = require('../runtime/results');
const { CHANGE_FIELDS, RowTypos, changeGuard } = require('../diagnostics/row_typos');
const { StepMeter } = require('./step_meter');
const { Decimal } = require('../types/decimal');
const { decimals } = require('../types/schema');
const { isThenable } = require('../runtime/thenable');
const { classOf, currentValues, fieldsOf, rowClassOf, valuesOf } = require('../tuple');
const { warnOnce } = require('../diagnostics/warn_once');

// How many results of an each are checked for its field among other keys. A mistake shows in the first ones.
const WATCHED_RESULTS = 16;

/** @import { BoltContext } from '../index' */
/** @import { Limited } from '../runtime/call_limit' */
/** @import { Point } from './step_meter' */
/** @import { Step } from './flow_steps' */
/** @import { Tuple } from '../tuple' */
/** @import { Type } from '../types/decoders' */

/**
 * What gstorm says about a step: the fields of its results, the name of the step before it, and the types that it declares.
 * @typedef {{ emits: string[], source: string, types?: Record<string, Type> }} Plan
 */
/** @typedef {Omit<Step, 'types'> & Plan & { overTable?: boolean }} PlannedStep */
/** @typedef {unknown[]} Row */
/** @typedef {(rows: Row[], ctx: BoltContext) => Row[] | Promise<Row[]>} Stage the result is a promise if the user's function returns one */

const ORDERED_KEY = 'gstorm.concurrency.ordered';

/** @type {Point[]} */
const NO_POINTS = [];

/**
 * Returns the steps of the bolt that ends with one.
 * @param {Step} last
 * @param {Plan[]} planned
 * @param {boolean} [overTable] the steps get the rows of a table
 */
function stepsOf(last, planned, overTable = false) {
  const recorded = [last];
  while (recorded.length < planned.length) recorded.unshift(recorded[0].from[0]);
  overTable ||= followsChanges(last);
  decimals.usesClass ||= overTable; // no release has these steps, so computed decimals need not be strings
  return recorded.map((step, at) => ({ ...step, types: undefined, overTable, ...planned[at] }));
}

/**
 * Reports whether the tuples of a step come from the changes of a table.
 * @param {Step} step
 * @returns {boolean}
 */
function followsChanges(step) {
  return step.op === 'changes' || (step.from.length === 1 && followsChanges(step.from[0]));
}

/**
 * Returns the bolt that runs some steps of a flow. Each one makes rows of those of the step before.
 * @param {Step} last
 * @param {Plan[]} planned
 */
function boltOf(last, planned) {
  const steps = stepsOf(last, planned);
  /** @type {Map<object, Stage[]>} */
  const stages = new Map(); // by the prototype of the tuples, which those of a stream have in common
  const stagesFor = (/** @type {Tuple} */ tuple) => {
    const kind = Object.getPrototypeOf(tuple);
    let found = stages.get(kind);
    if (found === undefined) stages.set(kind, (found = stagesOf(steps, fieldsOf(tuple))));
    return found;
  };
  let runStages = run;
  /** @type {Point[]} */
  let points = NO_POINTS;
  const made = bolt({
    outputs: steps[steps.length - 1].emits,
    ...(steps[0].versions && { state: { value: { make: () => null, ...steps[0].versions } } }),
    prepare(/** @type {BoltContext} */ { conf }) {
      if (conf[ORDERED_KEY]) runStages = inArrivalOrder();
    },
    process(/** @type {Tuple} */ tuple, /** @type {BoltContext} */ ctx) {
      return runStages(stagesFor(tuple), [valuesOf(tuple)], ctx, points);
    },
  });
  for (const state of made.states) state.at = steps[0].at;
  made.computing = {
    row: (tuple) => apply(stagesFor(tuple), [valuesOf(tuple)], undefined, points),
    origin: steps.filter((step) => step.call).pop()?.call,
    measure() {
      const meter = new StepMeter(steps);
      points = meter.points;
      return meter;
    },
  };
  return made;
}

/**
 * Returns what stages make of rows. The result is a promise if a stage returns one.
 * @param {Stage[]} stages
 * @param {Row[]} rows
 * @param {any} ctx only steps with state need it
 * @param {Point[]} points each counts the rows before the stage at its place, or after the last
 * @returns {Row[] | Promise<Row[]>}
 */
function apply(stages, rows, ctx, points) {
  for (let at = 0; at < stages.length; at++) {
    const calls = at < points.length ? points[at].count(rows) : 0;
    const made = calls === 0 ? stages[at](rows, ctx) : points[at].time(calls, stages[at], rows, ctx);
    if (isThenable(made)) return made.then((later) => apply(stages.slice(at + 1), later, ctx, points.slice(at + 1)));
    rows = made;
  }
  if (stages.length < points.length) points[stages.length].count(rows);
  return rows;
}

/**
 * Emits what stages make of rows. The result is a promise if a stage returns one.
 * @param {Stage[]} stages
 * @param {Row[]} rows
 * @param {BoltContext} ctx
 * @param {Point[]} points
 * @returns {void | Promise<void>}
 */
function run(stages, rows, ctx, points = NO_POINTS) {
  const made = apply(stages, rows, ctx, points);
  if (isThenable(made)) return made.then((later) => run([], later, ctx));
  if (made.length === 0) return undefined;
  const { emit } = ctx;
  for (let i = 0; i < made.length; i++) emit(made[i]);
  return undefined;
}

/**
 * Returns a function that does what run does, but emits only after its earlier calls have ended.
 * @returns {typeof run}
 */
function inArrivalOrder() {
  /** @type {Promise<unknown>} */
  let last = Promise.resolve();
  return async (stages, rows, ctx, points) => {
    const earlier = last;
    const call = /** @type {Limited} */ (ctx);
    /** @type {Stage} */
    const wait = (made) => {
      call[IS_WAITING] = true;
      return earlier.then(() => made);
    };
    const own = (async () => run([...stages, wait], rows, ctx, points))();
    last = new Promise((resolve) => {
      call[ON_ABANDON] = () => resolve(earlier);
      own.then(resolve, call[ON_ABANDON]);
    });
    return own;
  };
}

/**
 * Calls a function with what the user's function returns for each row; when all of it has come, if there are promises. It uses a
 * loop, as flat_map does, because a flow spends most of its time here, and functions such as flatMap take much longer.
 * @param {Row[]} rows
 * @param {(row: Row) => any} call
 * @param {(results: any[]) => Row[]} next
 */
function results(rows, call, next) {
  const all = [];
  let isLater = false;
  for (let i = 0; i < rows.length; i++) {
    const made = call(rows[i]);
    if (isThenable(made)) isLater = true;
    all.push(made);
  }
  return isLater ? Promise.all(all).then(next) : next(all);
}

/**
 * @param {PlannedStep[]} steps
 * @param {string[]} fields those of the tuples that come
 */
function stagesOf(steps, fields) {
  return steps.map((step, at) => {
    const stage = STAGES[step.op](step, fields);
    const [old, next] = [fields.indexOf('old'), fields.indexOf('new')];
    const getsChanges = step.overTable && CHANGE_FIELDS.every((field) => fields.includes(field));
    fields = step.emits;
    if (at > 0 || !step.overTable || old < 0 || next < 0) return stage;
    const guard = getsChanges ? changeGuard(steps.map(({ call }) => call), step.at) : undefined;
    return (/** @type {Row[]} */ rows, /** @type {BoltContext} */ ctx) => {
      for (const row of rows) {
        shareUnchanged(row[old], row[next]);
        if (guard) for (const version of [row[old], row[next]]) if (isRecord(version)) guard(/** @type {any} */ (version));
      }
      return stage(rows, ctx);
    };
  });
}

/**
 * Gives the rows of a change the same object for a field that has not changed, so that !== finds the changed ones.
 * @param {any} old
 * @param {any} next
 */
function shareUnchanged(old, next) {
  if (!isRecord(old) || !isRecord(next)) return;
  for (const [field, value] of Object.entries(old)) if (isSame(value, next[field])) old[field] = next[field];
}

/**
 * Reports whether two values of a field are equal in all their parts.
 * @param {any} a
 * @param {any} b
 * @returns {boolean}
 */
function isSame(a, b) {
  if (a === b || a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return a === b;
  if (a instanceof Date) return b instanceof Date && a.getTime() === b.getTime();
  if (a instanceof Decimal) return b instanceof Decimal && a.eq(b);
  const keys = Object.keys(a);
  const haveOneShape = Object.getPrototypeOf(a) === Object.getPrototypeOf(b) && keys.length === Object.keys(b).length;
  return haveOneShape && keys.every((key) => isSame(a[key], b[key]));
}

/**
 * Returns a function that calls that of a step with a row as a tuple. That of a step with state gets the value before it.
 * @param {PlannedStep} step
 * @param {string[]} fields
 */
function caller({ op, call, versions, source: comp, overTable }, fields) {
  const Made = overTable ? rowClassOf(fields) : classOf(fields, fields.length, new Set(fields));
  const source = { comp, stream: outputs.DEFAULT, task: 0 };
  const handler = /** @type {Function} */ (call);
  if (versions) return (/** @type {Row} */ row, /** @type {unknown} */ value = undefined) => handler(value, new Made(0, row, source));
  if (op === 'map' || op === 'flat_map') return (/** @type {Row} */ row) => handler(new Made(0, row, source));
  // The other steps pass the row on, so it gets the fields that the function has assigned.
  return (/** @type {Row} */ row) => {
    const tuple = new Made(0, row, source);
    const result = handler(tuple);
    if (typeof result === 'object' && isThenable(result)) return thenUpdate(result, tuple);
    currentValues(tuple);
    return result;
  };
}

/**
 * Updates the values of a tuple when a result has come. It is separate because a closure would slow down every call of a step.
 * @param {unknown} result a promise
 * @param {Tuple} tuple
 */
async function thenUpdate(result, tuple) {
  const settled = await result;
  currentValues(tuple);
  return settled;
}

/**
 * Returns a function that makes a row of what the function of a step returns.
 * @param {PlannedStep} step
 * @returns {(value: any) => Row}
 */
function values(step) {
  const [given, convert] = [untypedValues(step), conversion(step)];
  /** @type {(value: any) => Row} */
  const row = step.overTable ? (value) => given(value).map((field) => field ?? null) : given; // as of amount?.times(2)
  return convert === undefined ? row : (value) => convert(row(value));
}

/**
 * Warns of a Date or Decimal in the array or object of a field whose type leaves that of its elements open.
 * @param {string} field
 * @param {unknown} value
 * @param {PlannedStep['at']} at
 */
function warnOfElements(field, value, at) {
  if (typeof value !== 'object' || value === null) return;
  const found = Object.values(value).find((element) => element instanceof Date || element instanceof Decimal);
  if (found === undefined) return;
  const element = found instanceof Date ? 'TIMESTAMP' : 'DECIMAL';
  const type = Array.isArray(value) ? `ARRAY<${element}>` : `MAP<STRING, ${element}>`;
  warnOnce(`field ${field} has a ${found.constructor.name} without a type, so later steps get a string. Declare the field as '${type}'`, at);
}

/**
 * Returns a function that gives the fields of a step the values that a process behind it would get, or undefined if they have no types.
 * @param {PlannedStep} step
 * @returns {((row: Row) => Row) | undefined}
 */
function conversion({ names, types, call, at: place }) {
  if (types === undefined) return undefined;
  const { coercion } = require('../types/coercion');
  const converts = names.map((name) => (Object.hasOwn(types, name) ? coercion(name, types[name]) : undefined));
  const openCollections = [...names.keys()].filter((at) => Object.values(Object(types[names[at]])).includes('ANY'));
  return (row) => {
    for (const at of openCollections) warnOfElements(names[at], row[at], place);
    try {
      return converts.map((convert, at) => (convert === undefined ? row[at] : convert(row[at])));
    } catch (error) {
      throw located(error, call);
    }
  };
}

/**
 * See values.
 * @param {PlannedStep} step
 * @returns {(value: any) => Row}
 */
function untypedValues({ op, names, call, at }) {
  let hasWarned = false;
  if (names.length === 1) {
    let watched = op === 'each' ? WATCHED_RESULTS : 0;
    return (value) => {
      let warning = typeof value === 'object' && !hasWarned && nestingWarning(value, names);
      if (watched > 0 && !hasWarned) {
        watched--;
        warning ||= spreadWarning(value, names[0]);
      }
      if (warning) {
        hasWarned = true;
        warnOnce(warning, at);
      }
      return [value];
    };
  }
  return (value) => {
    if (Array.isArray(value) && value.length === names.length) return value;
    try {
      if (isRecord(value)) return byNames(value, names);
      throw new EmitError(`${op} needs an array with the values of ${names.join(', ')}, not ${require('node:util').inspect(value)}`);
    } catch (error) {
      throw located(error, call);
    }
  };
}

/**
 * Returns the warning for a result of each such as { ...t, big: true } where its only field is big, or undefined for any other result.
 * @param {unknown} value
 * @param {string} field
 * @returns {string | undefined}
 */
function spreadWarning(value, field) {
  if (!isRecord(value) || !Object.hasOwn(value, field)) return undefined;
  const nested = `the whole object becomes the value of the field ${field}`;
  return `the function of each returns an object with the key ${field}, and ${nested}: return only the value, or use map to make several fields`;
}

/**
 * Returns what flatMap makes tuples of. A text is one value.
 * @param {any} result
 * @returns {Iterable<unknown>}
 */
function elements(result) {
  if (result === undefined || result === null) return [];
  return typeof result === 'object' && typeof result[Symbol.iterator] === 'function' ? result : [result];
}

/** @param {AsyncIterable<unknown>} items */
async function collected(items) {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

/** @type {Record<string, (step: PlannedStep, fields: string[]) => Stage>} */
const STAGES = {
  map(step, fields) {
    const [call, row] = [caller(step, fields), values(step)];
    return (rows) => results(rows, call, (made) => made.map(row));
  },
  flat_map(step, fields) {
    checkReturn(step.call, 'the function of flatMap', 'it emits nothing', step.at);
    const [own, row] = [caller(step, fields), values(step)];
    const call = step.call?.constructor.name === 'AsyncGeneratorFunction' ? (/** @type {Row} */ each) => collected(own(each)) : own;
    return (rows) => results(rows, call, (made) => {
      const all = [];
      for (let i = 0; i < made.length; i++) {
        const found = elements(made[i]);
        if (Array.isArray(found)) for (let j = 0; j < found.length; j++) all.push(row(found[j]));
        else for (const value of found) all.push(row(value));
      }
      return all;
    });
  },
  each(step, fields) {
    const [call, row] = [caller(step, fields), values(step)];
    return (rows) => results(rows, call, (made) => rows.map((each, at) => [...each, ...row(made[at])]));
  },
  filter(step, fields) {
    checkReturn(step.call, 'the function of filter', 'it drops every tuple', step.at);
    const call = caller(step, fields);
    return (rows) => results(rows, call, (made) => rows.filter((_, at) => made[at]));
  },
  peek(step, fields) {
    const call = caller(step, fields);
    return (rows) => results(rows, call, () => rows);
  },
  project({ names }, fields) {
    const places = names.map((name) => fields.indexOf(name));
    return (rows) => rows.map((each) => places.map((place) => each[place]));
  },
  aggregate(step) {
    const row = values(step);
    const typos = new RowTypos(step.call, step.at);
    return (rows) =>
      results(
        rows,
        (each) => /** @type {Function} */ (step.call)(typos.watch(each[each.length - 1])),
        (made) => rows.map((each, at) => [...each.slice(0, -1), ...row(made[at])]),
      );
  },
  map_with_state(step, fields) {
    const [call, row] = [caller(step, fields), values(step)];
    const initial = HAS_DEFAULT.test(String(step.call)) ? undefined : null;
    return (rows, { state }) =>
      results(
        rows, // one row, because this is the first step of its bolt
        (each) => call(each, state.value ?? initial),
        ([pair]) => {
          if (!Array.isArray(pair) || pair.length !== 2)
            throw located(new EmitError('mapWithState needs [state, result], with null as the result for no tuple'), step.call);
          state.value = pair[0];
          return pair[1] === null || pair[1] === undefined ? [] : [row(pair[1])];
        },
      );
  },
  persistent_aggregate(step, fields) {
    const call = caller(step, fields);
    const places = step.emits.slice(0, -1).map((name) => fields.indexOf(name));
    const convert = conversion(step);
    const initial = HAS_DEFAULT.test(String(step.call)) ? undefined : null;
    const isText = Object.values(step.types ?? {}).every((type) => type === 'STRING');
    return (rows, { state }) =>
      results(
        rows, // one row, because this is the first step of its bolt
        (each) => call(each, state.value ?? initial),
        (made) => {
          if (state.value === null && !isText) refuseConcatenation(made[0], rows[0]);
          const [value] = convert === undefined ? made : convert(made);
          state.value = value;
          return [[...places.map((place) => rows[0][place]), value]];
        },
      );
  },
};

// A function whose first parameter has a default, which only applies to undefined.
const HAS_DEFAULT = /^[\w\s]*\(\s*\w+\s*=[^=>]/;

/**
 * Throws if the first value of a numeric total is 0 joined with a string of the row, such as a DECIMAL.
 * @param {unknown} total
 * @param {Row} row
 */
function refuseConcatenation(total, row) {
  if (row.some((value) => typeof value === 'string' && value !== '' && total === `0${value}`))
    throw new TypeError('persistentAggregate has joined strings with +: declare the field as Decimal, and add it with plus');
}

module.exports = { ORDERED_KEY, apply, boltOf, inArrivalOrder, run, stagesOf, stepsOf };
