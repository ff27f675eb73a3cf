'use strict';

const launch = require('./launch');

/** @import { Target } from './launch' */
/** @import { Topology } from '../topology' */
/** @import { TopologyFile } from './topology_file' */

/** @typedef {{ name: string, topology: Topology }} Chosen a topology, and the name that selects it */

/**
 * Loads the user's file and finds its topology: the one that it exports, or the one that it runs or submits. It may submit it before it is
 * completely loaded, or later.
 *
 * Resolves to the exported topology, or to undefined if there is none, and never after a submission. Rejects with a ProblemsError.
 * @param {TopologyFile} file
 * @param {string} env
 * @param {Target['submit']} onSubmit gets a submitted topology
 * @returns {Promise<Chosen | undefined>}
 */
async function load(file, env, onSubmit) {
  let submitted = false;
  launch.setTarget({
    env,
    submit: (topology) => {
      submitted = true;
      return onSubmit(topology);
    },
  });
  const idle = nothingLeftToDo();
  const loaded = await Promise.race([file.load().then(() => true), idle]);
  const chosen = submitted || !loaded ? undefined : file.chosen();
  if (chosen === undefined) await idle; // an async function of the file may still submit a topology
  if (submitted) return new Promise(() => {});
  if (!loaded) throw file.stuck();
  return chosen && { name: chosen[0], topology: chosen[1] };
}

/** Resolves to false when the event loop is empty. */
function nothingLeftToDo() {
  return new Promise((resolve) => process.once('beforeExit', () => resolve(false)));
}

module.exports = { load };
