'use strict';

const path = require('node:path');
const { select } = require('./library');
const modules = require('./modules');
const { parse } = require('./options');

/** @import { Mismatch } from './library' */
/** @import { Streams } from './streams' */

/**
 * Runs boot.js after the descriptors are taken. It loads nothing outside of boot/ before it knows which copy of the library is used.
 * @param {string[]} argv
 * @param {Streams} streams
 */
function run(argv, streams) {
  const options = parsed(argv);
  process.env.GSTORM_ROLE = options.mode;
  process.argv = [process.argv[0], path.resolve(options.file), ...options.rest];
  const { root, mismatch } = select(options.file);
  modules.silenceWarnings();
  modules.installRequire(root);
  /** @type {(name: string) => any} a module of the selected copy */
  const library = (name) => require(path.join(root, 'lib', name));
  /** @type {(module?: string) => void} */
  const installImport = (module) => modules.installImport(root, module);
  const file = new (library('describe/topology_file').TopologyFile)(options, installImport);
  const Process = options.mode === 'task' ? library('runtime/task_process').TaskProcess : library('describe/driver').Driver;
  new Process(streams, options, file, mismatch && mismatchError(library, mismatch)).run();
}

/** @param {string[]} argv */
function parsed(argv) {
  try {
    return parse(argv);
  } catch (error) {
    console.error(/** @type {Error} */ (error).message);
    return process.exit(2);
  }
}

/**
 * @param {(name: string) => any} library
 * @param {Mismatch} mismatch
 */
function mismatchError(library, { theirs, ours, dir }) {
  const { ProblemsError } = library('errors');
  const message = `the installed package gstorm ${theirs} (${library('diagnostics/position').relative(dir)}) doesn't fit gstorm ${ours}`;
  return new ProblemsError([
    library('diagnostics/problem').error(message, {
      hint: `run node_modules/.bin/gstorm, install the package of release ${ours}, or npm uninstall gstorm`,
    }),
  ]);
}

module.exports = { run };
