'use strict';

const Module = require('node:module');
const path = require('node:path');
const { fileURLToPath, pathToFileURL } = require('node:url');
const { Substitutes } = require('./substitutes');

/** @typedef {{ url: string, format?: string, shortCircuit?: boolean }} Resolved */
/**
 * @template T
 * @typedef {(name: string, context: object, next: (name: string, context: object) => T) => T} Hook
 */
/**
 * Functions of node:module without types: those with _ are not documented, and registerHooks exists since Node 22.15.
 * @typedef {object} Hookable
 * @property {(request: string, ...rest: unknown[]) => string} _resolveFilename
 * @property {Record<string, (module: unknown, file: string) => void>} _extensions
 * @property {(hooks: { resolve?: Hook<Resolved>, load?: Hook<object> }) => void} [registerHooks]
 */

const hookable = /** @type {Hookable} */ (/** @type {unknown} */ (Module));
const runsTypeScript = Boolean('typescript' in process.features && process.features.typescript);

/**
 * Makes require('gstorm') find this library without a node_modules, and so do the names of older libraries that are not installed.
 * @param {string} root the copy of this library that is used
 */
function installRequire(root) {
  const substitutes = new Substitutes(root);
  const original = hookable._resolveFilename;
  hookable._resolveFilename = function (request, ...rest) {
    return resolveWith(
      substitutes,
      request,
      () => original.call(this, request, ...rest),
      (url) => fileURLToPath(url),
    );
  };
  for (const extension of runsTypeScript ? [] : ['.ts', '.mts', '.cts']) {
    if (extension in hookable._extensions) continue; // of a loader such as tsx
    // Not enumerable, so that require('./name') does not find name.ts, which it does not in later versions of Node either.
    Object.defineProperty(hookable._extensions, extension, { configurable: true, writable: true, value: requireTypeScript });
  }
}

/** @type {Hookable['_extensions'][string]} */
function requireTypeScript(module, file) {
  require('./typescript').compile(module, file);
}

/** @type {Hook<object>} */
function loadTypeScript(url, context, next) {
  try {
    return next(url, context);
  } catch (error) {
    return require('./typescript').loadRefused(url, error);
  }
}

/**
 * Does the same for import. Newer versions of Node call a function of this thread. Older ones start a thread for it,
 * which takes 35 ms, so this function is only called for files that need it. Throws an Error if Node has neither.
 * @param {string} root
 * @param {string} [module] the URL of a file that is known to be a module; finding that out in the thread takes another 35 ms
 */
function installImport(root, module) {
  const substitutes = new Substitutes(root);
  if (hookable.registerHooks) {
    hookable.registerHooks({
      resolve: (specifier, context, next) =>
        resolveWith(
          substitutes,
          specifier,
          () => next(specifier, context),
          (url) => ({ url, format: 'commonjs', shortCircuit: true }),
        ),
      ...(!runsTypeScript && { load: loadTypeScript }),
    });
  } else if (typeof Module.register === 'function') {
    const hooks = pathToFileURL(path.join(__dirname, 'import_hooks.mjs'));
    Module.register(hooks, { data: { root, module, always: substitutes.always } });
  } else {
    throw new Error(
      `this is Node ${process.versions.node}, where import can't find gstorm; ` +
        `Node 18.19, 20.6 and later can, and so does require('gstorm')`,
    );
  }
}

/**
 * @template T
 * @param {Substitutes} substitutes
 * @param {string} specifier
 * @param {() => T} original resolves the specifier as Node does
 * @param {(url: string) => T} result turns a URL into a result
 * @returns {T}
 */
function resolveWith(substitutes, specifier, original, result) {
  if (Object.hasOwn(substitutes.always, specifier)) return result(substitutes.always[specifier]);
  try {
    return original();
  } catch (error) {
    const { code } = /** @type {NodeJS.ErrnoException} */ (error);
    const missing = code === 'MODULE_NOT_FOUND' || code === 'ERR_MODULE_NOT_FOUND';
    const url = missing && substitutes.otherwise(specifier);
    if (url) return result(url);
    throw error;
  }
}

/** Hides Node's warnings about files without a package.json and about experimental features, which do not concern the user's topology. */
function silenceWarnings() {
  const { emitWarning } = process;
  /**
   * @param {string | Error} warning
   * @param {any[]} rest [options], or [type, code, ctor]
   */
  process.emitWarning = (warning, ...rest) => {
    const [options, code] = rest;
    const type = options?.type ?? options;
    if ((options?.code ?? code) === 'MODULE_TYPELESS_PACKAGE_JSON') return;
    if (type === 'ExperimentalWarning' && /Type Stripping|ES Module|stripTypeScriptTypes/.test(String(warning))) return;
    emitWarning.call(process, warning, ...rest);
  };
}

module.exports = { installRequire, installImport, silenceWarnings };
