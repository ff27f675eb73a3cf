'use strict';

const position = require('./position');

// Finds the code that a value came from if the value is found to be wrong later, when that code is not on the stack any more. Only V8's
// debugger interface has that information. It is slow, so it is used for errors only.

/** @import { Session } from 'node:inspector' */
/** @import { Place } from './position' */

const KEY = 'gstorm.inspected';

/** @type {Session | undefined} */
let session;
/** @type {Map<string, string>} */
const urls = new Map(); // of scripts, by id

/**
 * Returns the line of a generator's last yield, or the first line of a function. Returns undefined if it is not known.
 * @param {object} code
 * @returns {Place | undefined}
 */
function of(code) {
  try {
    session ??= connect();
    return find(session, code);
  } catch {
    return undefined; // this Node has no inspector
  }
}

function connect() {
  const { Session } = require('node:inspector');
  const made = new Session();
  made.connect();
  made.on('Debugger.scriptParsed', ({ params }) => urls.set(params.scriptId, params.url));
  return made;
}

/**
 * @param {Session} inspector
 * @param {object} code
 */
function find(inspector, code) {
  /** @type {(method: string, parameters?: object) => any} the response comes at once */
  const ask = (method, parameters) => {
    let response = {};
    inspector.post(method, parameters, (error, result) => {
      if (error) throw error;
      response = result ?? {};
    });
    return response;
  };
  // The inspector finds the object through a global variable.
  Object.defineProperty(globalThis, KEY, { configurable: true, value: code });
  const { result } = ask('Runtime.evaluate', { expression: `globalThis['${KEY}']` });
  Reflect.deleteProperty(globalThis, KEY);
  /** @type {{ internalProperties?: { name: string, value?: { value?: { scriptId: string, lineNumber: number } } }[] }} */
  const { internalProperties = [] } = ask('Runtime.getProperties', { objectId: result.objectId, ownProperties: true });
  ask('Runtime.releaseObject', { objectId: result.objectId });
  const found = internalProperties.find(({ name }) => /^\[\[(Generator|Function)Location\]\]$/.test(name))?.value?.value;
  if (found === undefined) return undefined;
  if (!urls.has(found.scriptId)) for (const word of ['enable', 'disable']) ask(`Debugger.${word}`); // makes it send the URLs of all scripts
  const url = urls.get(found.scriptId);
  return url && position.isForeign(url) ? position.at(url, found.lineNumber + 1) : undefined;
}

module.exports = { of };
