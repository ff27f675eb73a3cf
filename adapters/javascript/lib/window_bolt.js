'use strict';

const { bolt } = require('./bolt');
const { DefinitionError } = require('./errors');
const position = require('./diagnostics/position');
const { RowTypos } = require('./diagnostics/row_typos');
const states = require('./stateful/states');

/** @import { BoltContext, Tuple, WindowHandler, WindowOptions } from './index' */

const WINDOW_KEY = 'gstorm.window';

/**
 * Makes a bolt that gets all tuples of a window when it closes: windowBolt({ outputs, length: 60 }, (window, tuples, ctx) => ...).
 * @param {WindowOptions} options
 * @param {WindowHandler} handler
 */
function windowBolt(options, handler) {
  if (typeof handler !== 'function') {
    throw new DefinitionError('windowBolt takes options and a function: windowBolt({ outputs, length: 60 }, (window, tuples, ctx) => ...)');
  }
  if (states.parse(options.state).length > 0)
    throw new DefinitionError('a windowBolt can not have state: let it emit to a bolt that has');
  const { length, slide, gap, tuples, call, by, zone, config, ...rest } = options;
  const given = Object.entries({ length, slide, gap, tuples, call, by, zone }).filter(([, value]) => value !== undefined);
  const window = Object.fromEntries(given);
  /** @type {(text: string) => any} */
  const time = (text) => (call ? undefined : new Date(text));
  const typos = new RowTypos(handler, position.ofCaller());
  return bolt({
    ...rest,
    config: { ...config, [WINDOW_KEY]: window },
    process: (/** @type {Tuple} */ tuple, /** @type {BoltContext} */ ctx) =>
      handler({ start: time(tuple.window_start), end: time(tuple.window_end), tuple }, typos.watch(tuple.tuples), ctx),
  });
}

module.exports = { windowBolt };
