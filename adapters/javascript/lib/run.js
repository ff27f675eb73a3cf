'use strict';

const { setTimeout: sleep } = require('node:timers/promises');
const { DefinitionError, GstormError } = require('./errors');
const launch = require('./describe/launch');
const { findProgram } = require('./describe/program');
const { Topology } = require('./topology');

/** @import { Cluster } from './cluster' */
/** @import { Topology as PublicTopology } from './index' */

// Set in the environment of gstorm if `node FILE` has started it.
const CALLED = 'GSTORM_CALLED_BY_NODE';

/**
 * Runs a topology from its own file: await run(T, { seconds: 10 }). Without seconds, it runs until its spouts have
 * finished, or until Ctrl-C. Tasks do not run the code after this call.
 *
 * Under `gstorm run FILE` the promise resolves when the seconds are over; without seconds it never resolves. `node
 * FILE` starts the gstorm of this package or on the PATH, and the promise resolves when that has exited.
 * @param {PublicTopology} topology
 * @param {{ seconds?: number }} [options]
 * @returns {Promise<void>}
 */
async function run(topology, { seconds } = {}) {
  checked(topology);
  if (launch.getTarget() === undefined) return runGstorm();
  const cluster = await submit(topology);
  if (seconds === undefined) return never(); // gstorm ends this process at the end of the run
  await sleep(seconds * 1000);
  await cluster.shutdown();
  return process.env[CALLED] ? never() : undefined;
}

/** @returns {Promise<void>} */
function never() {
  return new Promise(() => {});
}

/**
 * Submits a topology. Resolves when it runs. Works only under gstorm.
 * @param {PublicTopology} topology
 * @returns {Promise<Cluster>}
 */
async function submit(topology) {
  const own = checked(topology);
  const target = launch.getTarget();
  if (target === undefined) throw new GstormError(`submit works under gstorm: gstorm run ${process.argv[1]}`);
  return target.submit(own);
}

/** @param {unknown} topology */
function checked(topology) {
  if (topology instanceof Topology) return topology;
  throw new DefinitionError('run takes what topology() returns');
}

/**
 * Starts gstorm with the file of this process. Resolves when it has exited without an error.
 * @returns {Promise<void>}
 */
function runGstorm() {
  const { spawn } = require('node:child_process');
  const [, file, ...args] = process.argv;
  return new Promise((resolve, reject) => {
    const gstorm = spawn(findProgram(), ['run', file, '--', ...args], {
      stdio: 'inherit',
      env: { ...process.env, [CALLED]: '1' },
    });
    gstorm.on('error', (/** @type {NodeJS.ErrnoException} */ error) => reject(error.code === 'ENOENT' ? notInstalled() : error));
    gstorm.on('exit', (code, signal) =>
      code === 0 ? resolve() : reject(new GstormError(`gstorm ended with ${signal ?? `exit code ${code}`}`)),
    );
  });
}

function notInstalled() {
  return new GstormError(
    'there is no program gstorm on the PATH: see https://github.com/gstorm/gstorm for how to get it',
  );
}

module.exports = { run, submit };
