'use strict';

/** @import { Hooks } from '../component' */

/** @type {[index: number, hooks: string[]][]} the other hooks that get ctx, by the index of that parameter */
const WITH_CONTEXT = [
  [0, ['prepare', 'open', 'tick', 'activate', 'deactivate', 'close']],
  [1, ['ack', 'fail', 'giveUp']],
];

/**
 * Returns the handler of a component if the values that it returns are to be emitted, else undefined.
 *
 * They are emitted only if no function of the component can call emit. Otherwise they may be returned by accident,
 * because an arrow function returns the result of its last call, such as emit or Map.set.
 * @param {Hooks} hooks
 * @param {string} name the handler's name in hooks
 * @param {number} index of ctx among the handler's parameters
 * @param {unknown} [tick] a tick function that is not in hooks
 * @param {unknown} [timer] the function for timers
 * @returns {Function | undefined}
 */
function returning(hooks, name, index, tick, timer) {
  const handler = hooks[name];
  if (getsEmit(handler, index) || getsEmit(tick, 0) || getsEmit(timer, 1)) return undefined;
  return WITH_CONTEXT.some(([at, names]) => names.some((other) => getsEmit(hooks[other], at))) ? undefined : handler;
}

/**
 * Reports whether a function can get emit from its parameters.
 * @param {unknown} hook
 * @param {number} index of ctx among the parameters
 */
function getsEmit(hook, index) {
  if (typeof hook !== 'function') return false;
  const source = Function.prototype.toString.call(hook);
  if (source.includes('[native code]')) return hook.length > index; // a bound function
  if (/\barguments\b/.test(source)) return true;
  const all = parameters(source);
  const rest = all.findIndex((parameter) => parameter.startsWith('...'));
  if (rest >= 0 && rest <= index) return true;
  const context = all[index];
  return context !== undefined && !(context.startsWith('{') && !/\bemit\b|\.\.\./.test(context));
}

/**
 * Returns the source text of each parameter of a function.
 * @param {string} source
 */
function parameters(source) {
  const single = /^(?:async\s+)?([\w$]+)\s*=>/.exec(source);
  if (single) return [single[1]];
  const found = [''];
  let depth = 0;
  for (const character of source.slice(source.indexOf('('))) {
    if ('([{'.includes(character)) depth += 1;
    if (')]}'.includes(character)) depth -= 1;
    if (depth === 0) break;
    if (character === ',' && depth === 1) found.push('');
    else found[found.length - 1] += character;
  }
  found[0] = found[0].slice(1);
  return found.map((parameter) => parameter.trim()).filter(Boolean);
}

module.exports = { returning };
