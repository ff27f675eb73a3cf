// Resolves and loads imports in the thread that older versions of Node have for it: see modules.js. Other files are
// only loaded when they are needed, because most topologies only import the names that `initialize` gets.

import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

/** @import { InitializeHook, ResolveFnOutput, ResolveHookContext } from 'node:module' */

/** @typedef {{ root: string, always: Record<string, string>, module?: string }} Data see installImport */

const require = createRequire(import.meta.url);

/** @type {Data} */
let data;

/** @type {InitializeHook<Data>} */
export function initialize(given) {
  data = given;
}

/**
 * @param {string} specifier
 * @param {ResolveHookContext} context
 * @param {(specifier: string, context: ResolveHookContext) => Promise<ResolveFnOutput>} next
 * @returns {Promise<ResolveFnOutput>}
 */
export async function resolve(specifier, context, next) {
  const { always, module } = data;
  if (specifier === module) return { url: module, format: 'module', shortCircuit: true };
  if (Object.hasOwn(always, specifier)) return resolved(always[specifier]);
  try {
    return withFormat(await next(specifier, context));
  } catch (error) {
    const url = /** @type {NodeJS.ErrnoException} */ (error).code === 'ERR_MODULE_NOT_FOUND' && otherwise(specifier);
    if (url) return resolved(url);
    throw error;
  }
}

/**
 * @param {string} url
 * @param {object} context
 * @param {(url: string, context: object) => Promise<object>} next
 */
export async function load(url, context, next) {
  try {
    return await next(url, context);
  } catch (error) {
    const loaded = require('./typescript.js').loadRefused(url, error);
    return loaded.format === 'module' ? loaded : { ...loaded, source: undefined }; // with a source, CommonJS gets a reduced require
  }
}

/**
 * @param {string} url
 * @returns {ResolveFnOutput}
 */
function resolved(url) {
  return { url, format: 'commonjs', shortCircuit: true };
}

/** @param {string} specifier */
function otherwise(specifier) {
  const { Substitutes } = require('./substitutes.js');
  return new Substitutes(data.root).otherwise(specifier);
}

/**
 * Finds out whether a .js file is a module. The oldest versions of Node with import hooks take it for CommonJS if there is no package.json.
 * @param {ResolveFnOutput} found
 * @returns {ResolveFnOutput}
 */
function withFormat(found) {
  if (!found.url.startsWith('file:') || !found.url.endsWith('.js') || found.format === 'module') return found;
  const { kindOf } = require('./module_kind.js');
  return kindOf(fileURLToPath(found.url)) === 'module' ? { ...found, format: 'module' } : found;
}
