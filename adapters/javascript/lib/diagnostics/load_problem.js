'use strict';

const fs = require('node:fs');
const path = require('node:path');
const nodeStorm = require('../compat/node_storm/installed');
const { className } = require('./error_report');
const { GstormError } = require('../errors');
const position = require('./position');
const problem = require('./problem');

/** @import { Place } from './position' */
/** @import { Problem } from './problem' */

const NOT_FOUND = /^Cannot find (?:package|module) '(.+?)'(?: imported from (.+))?/;
/** @type {[message: RegExp, hint: string][]} the replacements for TypeScript syntax that is more than types */
const ERASABLE = [
  [/TypeScript enum/, 'use an object: const Kind = { A: 0, B: 1 } as const'],
  [/TypeScript parameter property/, 'declare the field in the class, and assign it in the constructor'],
  [/TypeScript namespace|`module` keyword/, 'use a module or an object'],
  [/TypeScript import equals/, "use import x from '...', or const x = require('...')"],
  [/TypeScript export assignment/, 'use export default, or module.exports ='],
];

/**
 * Returns a problem with file and line for an error that happened while a user's file was loaded.
 * @param {any} error anything that was thrown
 * @param {string} file
 * @returns {Problem}
 */
function of(error, file) {
  const at = position.ofError(error);
  if (error instanceof GstormError) return problem.error(error.message, { at: at ?? position.at(file, 1) });
  if (error?.code === 'ERR_MODULE_NOT_FOUND' || error?.code === 'MODULE_NOT_FOUND') return notFound(error, at);
  if (error instanceof SyntaxError && isOfLoading(error)) return syntaxError(error, at, file);
  if (!(error instanceof Error)) {
    return problem.error(`${require('node:util').inspect(error)} was thrown, which is no Error`, {
      at: position.at(file, 1),
    });
  }
  const message = error.message ? `${className(error)}: ${error.message}` : className(error);
  return problem.error(message, { at: at ?? position.at(file, 1), hint: nodeStorm.hint() });
}

/**
 * Reports whether Node has thrown the error while loading a file. JSON.parse in the user's code throws SyntaxErrors too.
 * @param {SyntaxError} error
 */
function isOfLoading(error) {
  const frame = String(error.stack)
    .split('\n')
    .map((line) => position.frame(line))
    .find(Boolean);
  return frame === undefined || /^node:internal\/(modules|vm)|^node:vm$/.test(frame[0]);
}

/**
 * @param {SyntaxError} error
 * @param {Place | undefined} at
 * @param {string} file
 */
function syntaxError(error, at, file) {
  const [message] = error.message.split('\n');
  if (/requested module/.test(message)) return problem.error(message, { at: at ?? position.at(file, 1) });
  const place = at ?? require('./syntax_check').placeOf(file) ?? position.at(file, 1);
  return problem.error(`syntax error: ${message}`, { at: place, hint: ERASABLE.find(([pattern]) => pattern.test(message))?.[1] });
}

/**
 * @param {Error & { requireStack?: string[] }} error
 * @param {Place | undefined} at
 */
function notFound(error, at) {
  const [, wanted, importer] = NOT_FOUND.exec(error.message) ?? ['', error.message];
  const from = importer ?? error.requireStack?.[0];
  const { specifier, place } = findImport(from, specifierIn(from, wanted));
  if (/^[./]/.test(wanted)) return problem.error(`can't load the file ${specifier}`, { at: place ?? at });
  const name = packageName(wanted);
  return problem.error(`the package ${name} is missing ('${specifier}')`, {
    at: place ?? at,
    hint: require('./package_hint').howToInstall(name, from),
  });
}

/**
 * Returns the specifier that the importing file probably contains. The error of import has the absolute path instead.
 * @param {string | undefined} from
 * @param {string} wanted
 */
function specifierIn(from, wanted) {
  if (!path.isAbsolute(wanted) || from === undefined) return wanted;
  const relative = path.relative(path.dirname(from), wanted);
  return relative.startsWith('.') ? relative : `./${relative}`;
}

/**
 * Finds the import in the importing file. For a file inside of a package, the error has only the package's name, so the
 * complete specifier is returned too.
 * @param {string | undefined} file
 * @param {string} specifier
 * @returns {{ specifier: string, place?: Place }}
 */
function findImport(file, specifier) {
  if (file === undefined || !fs.existsSync(file)) return { specifier };
  const pattern = new RegExp(`['"\`](${specifier.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')}(?:/[^'"\`]*)?)['"\`]`);
  const lines = fs.readFileSync(file, 'utf8').split('\n');
  const line = lines.findIndex((text) => pattern.test(text));
  const found = pattern.exec(lines[line]);
  return found ? { specifier: found[1], place: position.at(file, line + 1) } : { specifier };
}

/**
 * Returns lodash for 'lodash/fp', and @a/b for '@a/b/c'.
 * @param {string} specifier
 */
function packageName(specifier) {
  return specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');
}

module.exports = { of };
