'use strict';

const { nearest } = require('./spelling');

/** @import { Hooks } from '../component' */

/** @type {[names: string[], hooks: string[]][]} what other libraries call the hooks, in the form that `plain` returns */
const FOREIGN = [
  [['cleanup', 'teardown', 'shutdown', 'dispose', 'destroy', 'finish', 'finalize', 'stop', 'end'], ['close']],
  [['setup', 'init', 'initialize', 'start', 'prepare'], ['prepare', 'open']],
  [['processtick'], ['tick']],
];

/**
 * Returns a name without the differences between conventions: onTimer and on_timer become timer.
 * @param {string} name
 */
function plain(name) {
  return name.replace(/^on(?=[A-Z_])|_/g, '').toLowerCase();
}

/**
 * Returns the hook that a function's name probably stands for, or undefined.
 * @param {string} name
 * @param {string[]} names of the component's hooks
 */
function meantHook(name, names) {
  const word = plain(name);
  const foreign = FOREIGN.find(([others]) => others.includes(word))?.[1].find((hook) => names.includes(hook));
  const near = nearest(word, names.map(plain));
  return foreign ?? names.find((hook) => plain(hook) === near);
}

/**
 * Returns the functions of an object and its prototypes by name. It calls no getter.
 * @param {Hooks} hooks
 */
function functionsOf(hooks) {
  /** @type {[string, Function][]} */
  const found = [];
  for (let one = hooks; one && one !== Object.prototype; one = Object.getPrototypeOf(one)) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(one)))
      if (typeof value === 'function') found.push([name, value]);
  }
  return found;
}

/**
 * Returns a warning for each function that looks like a hook that the component lacks. A function that the others use is a helper.
 * @param {Hooks} hooks
 * @param {string[]} names of the component's hooks
 * @returns {{ message: string, call: Function }[]}
 */
function misnamed(hooks, names) {
  const functions = functionsOf(hooks);
  return functions.flatMap(([name, call]) => {
    const hook = names.includes(name) ? undefined : meantHook(name, names);
    if (hook === undefined || functions.some(([other]) => other === hook)) return [];
    if (functions.some(([, other]) => isUsedIn(other, name))) return [];
    return [{ message: `${name} is not a hook and is never called, did you mean ${hook}?`, call }];
  });
}

/**
 * Reports whether a function uses a method of its own object. `this.db.end()` does not use the method end.
 * @param {Function} call
 * @param {string} name
 */
function isUsedIn(call, name) {
  return [...String(call).matchAll(/(?<![\w$.#])(?:this|self|that|super)\??\.([\w$]+)/g)].some((match) => match[1] === name);
}

/**
 * Returns a warning for each hook among the options of a component whose hooks are given separately.
 * @param {Hooks} options
 * @param {string[]} names of the component's hooks
 */
function misplaced(options, names) {
  return Object.keys(options).flatMap((name) => {
    const hook = typeof options[name] === 'function' ? meantHook(name, names) : undefined;
    if (hook === undefined || name === 'tick' || name === 'timer') return []; // these two are options too
    return [`${name} is among the options, so it is never called: put ${hook} and the handler in one object`];
  });
}

module.exports = { misnamed, misplaced };
