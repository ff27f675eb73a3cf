'use strict';

const fs = require('node:fs');
const path = require('node:path');
const vm = require('node:vm');

/** @typedef {'module' | 'commonjs' | 'typescript'} Kind module: an ECMAScript module */

/** @type {Record<string, Kind>} */
const BY_EXTENSION = {
  '.mjs': 'module',
  '.cjs': 'commonjs',
  '.ts': 'typescript',
  '.mts': 'typescript',
  '.cts': 'typescript',
};
const MODULE_SYNTAX = /\bimport\b|\bexport\b|\bawait\b/;
const ONLY_IN_MODULES = [
  'Cannot use import statement outside a module',
  "Unexpected token 'export'",
  "Cannot use 'import.meta' outside a module",
];
const TOP_LEVEL_AWAIT = 'await is only valid in async functions';

/**
 * Returns the kind of a file. If neither its extension nor a package.json determines it, its syntax does, as in newer versions of Node.
 * @param {string} file
 * @returns {Kind}
 */
function kindOf(file) {
  return (
    BY_EXTENSION[path.extname(file).toLowerCase()] ??
    packageType(file) ??
    (hasModuleSyntax(fs.readFileSync(file, 'utf8')) ? 'module' : 'commonjs')
  );
}

/**
 * Returns whether a TypeScript file is a module or CommonJS, by the same rules.
 * @param {string} file
 * @param {string} source without the types
 * @returns {'module' | 'commonjs'}
 */
function formatOfTypeScript(file, source) {
  const declared = { '.mts': 'module', '.cts': 'commonjs' }[path.extname(file)] ?? packageType(file);
  return (declared === undefined ? hasModuleSyntax(source) : declared === 'module') ? 'module' : 'commonjs';
}

/**
 * Returns the type that the nearest package.json gives to .js files, if it gives one.
 * @param {string} file
 */
function packageType(file) {
  for (let dir = path.dirname(path.resolve(file)); ; dir = path.dirname(dir)) {
    const found = readPackage(dir);
    if (found) return found.type;
    if (dir === path.dirname(dir) || path.basename(dir) === 'node_modules') return undefined;
  }
}

/**
 * Returns the package.json of a folder, or undefined if it can't be read.
 * @param {string} dir
 * @returns {Record<string, any> | undefined}
 */
function readPackage(dir) {
  try {
    return JSON.parse(fs.readFileSync(path.join(dir, 'package.json'), 'utf8'));
  } catch {
    return undefined;
  }
}

/**
 * Reports whether the source is valid only as a module.
 * @param {string} source
 */
function hasModuleSyntax(source) {
  if (!MODULE_SYNTAX.test(source)) return false;
  try {
    vm.compileFunction(source.replace(/^#!.*/, ''), ['exports', 'require', 'module', '__filename', '__dirname']);
    return false;
  } catch (error) {
    const { message } = /** @type {Error} */ (error);
    return ONLY_IN_MODULES.includes(message) || (message.startsWith(TOP_LEVEL_AWAIT) && !source.includes('require('));
  }
}

module.exports = { formatOfTypeScript, kindOf, readPackage };
