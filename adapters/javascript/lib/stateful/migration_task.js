'use strict';

const { StateError } = require('../errors');
const { isThenable } = require('../runtime/thenable');
const { inspect } = require('./state_values');
const tags = require('../types/tags');
const wire = require('../protocol/wire_values');

/** @import { Session } from '../protocol/session' */
/** @import { State } from './states' */

/**
 * Calls the migrations of a bolt's states for the values that the host sends, and exits when its input ends. The bolt is not created.
 * @param {Session} session
 * @param {State[]} states
 */
function runMigrations(session, states) {
  const end = () => {
    session.done();
    process.exit(0);
  };
  session.receive({
    message: (/** @type {any} */ { state, from, old }) => {
      void answer(session, /** @type {State} */ (states.find(({ name }) => name === state)), from, old);
    },
    end,
    hangup: end,
  });
}

/**
 * Sends the results up to the first error.
 * @param {Session} session
 * @param {State} state
 * @param {number} from
 * @param {unknown[]} values
 */
async function answer(session, state, from, values) {
  const texts = [];
  try {
    for (const old of values) {
      const result = state.migrate[from](tags.restore(old));
      texts.push(text(state, isThenable(result) ? await result : result, from + 1 === state.version));
    }
  } catch (error) {
    session.error(error);
  }
  session.sendText(`${JSON.stringify({ command: 'migrated', ...state.at }).slice(0, -1)},"new":[${texts.join(',')}]}`);
}

/**
 * Returns a result as JSON text.
 * @param {State} state
 * @param {unknown} result
 * @param {boolean} isLast whether the bolt has to be able to read it
 */
function text({ of, collection }, result, isLast) {
  if (result === undefined) throw new StateError('it has returned undefined: return the new value, or null to delete it');
  if (result === null) return 'null';
  /** @param {any} value */
  const dump = (value) => {
    const data = of && value instanceof of ? value.toState() : value;
    const written = wire.dumpOne(data, 'the result');
    const stored = wire.isRestorable(data) ? written : tags.dump(data);
    if (stored === undefined)
      throw new StateError(`the result ${inspect(data)} can't be stored, because it would come back as ${written.slice(0, 100)}`);
    if (of && isLast) of.fromState(tags.load(stored));
    return stored;
  };
  if (!collection || typeof result !== 'object') return dump(result);
  if (Array.isArray(result) || result instanceof Set) return `[${Array.from(result, dump).join(',')}]`;
  if (!(result instanceof Map) && Object.getPrototypeOf(result) !== Object.prototype) return dump(result);
  const entries = result instanceof Map ? [...result] : Object.entries(result);
  return `{${entries.map(([key, value]) => `${JSON.stringify(nameOf(key))}:${dump(value)}`).join(',')}}`;
}

/** @param {unknown} key */
function nameOf(key) {
  if (typeof key !== 'string') throw new StateError(`the result can't be stored, because its key ${inspect(key)} is no string`);
  return key;
}

module.exports = { runMigrations };
