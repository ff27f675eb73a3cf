'use strict';

// Loads TypeScript where Node can't: before 22.18. It strips the types with amaro, as later versions of Node do, so a file means the same
// on all of them. Spaces replace the types, so lines and columns stay as they are.

const fs = require('node:fs');
const path = require('node:path');
const { fileURLToPath } = require('node:url');
const { formatOfTypeScript } = require('./module_kind');

/** @typedef {{ format: 'module' | 'commonjs', source: string, shortCircuit: true }} Loaded the result of a load hook */
/** @typedef {{ message: string, startLine?: number }} Refusal what amaro throws */

/**
 * Returns the package amaro that the file's project or this library has installed. Throws if there is none.
 * @param {string} file
 * @returns {any}
 */
function stripperFor(file) {
  let main;
  try {
    main = require.resolve('amaro', { paths: [path.dirname(file), __dirname] });
  } catch (cause) {
    const message = `Node ${process.versions.node} needs the package amaro to load ${file}: run "npm install amaro", or use Node 22.18 or later`;
    throw new Error(message, { cause });
  }
  return require(main);
}

/**
 * Returns the source of a file without its types. Throws a SyntaxError whose stack begins with the place.
 * @param {string} file
 * @returns {string}
 */
function stripped(file) {
  const source = fs.readFileSync(file, 'utf8');
  try {
    return stripperFor(file).transformSync(source, { mode: 'strip-only', filename: file }).code;
  } catch (thrown) {
    const { message, startLine } = typeof thrown === 'string' ? parseReport(thrown) : /** @type {Refusal} */ (thrown);
    if (startLine === undefined) throw thrown;
    const error = new SyntaxError(message);
    error.stack = `${file}:${startLine}\nSyntaxError: ${message}`;
    throw error;
  }
}

/**
 * Returns the first error of a report. Early versions of amaro throw such a string, with an excerpt of the source, instead of an object.
 * @param {string} report
 * @returns {Refusal}
 */
function parseReport(report) {
  const message = report.trim().split('\n')[0].replace(/^[x×] /, '');
  const place = /[-─]\[(?:.*:)?(\d+):\d+\]/.exec(report);
  const marked = /^ *(\d+) [|│] (?:,->|.*\n *[:·] +[\^─])/m.exec(report);
  return { message, startLine: Number((marked ?? place)?.[1] ?? 1) };
}

/**
 * Loads a TypeScript file for require.
 * @param {any} module
 * @param {string} file
 */
function compile(module, file) {
  module._compile(stripped(file), file);
}

/**
 * Loads a TypeScript file that Node has refused to import. Throws the error again if it has another cause.
 * @param {string} url
 * @param {unknown} error of Node's loader
 * @returns {Loaded}
 */
function loadRefused(url, error) {
  const isRefused = /** @type {NodeJS.ErrnoException} */ (error).code === 'ERR_UNKNOWN_FILE_EXTENSION';
  if (!isRefused || !/\.[cm]?ts$/.test(new URL(url).pathname)) throw error;
  const file = fileURLToPath(url);
  const source = stripped(file);
  return { format: formatOfTypeScript(file, source), source, shortCircuit: true };
}

module.exports = { compile, loadRefused };
