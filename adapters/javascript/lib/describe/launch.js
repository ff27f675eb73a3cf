'use strict';

/** @import { Cluster } from '../cluster' */
/** @import { Topology } from '../topology' */

/**
 * Where the topologies go that the user's file submits. The process that loads the file sets it: a describing process
 * sends the description, a task looks up its component.
 * @typedef {object} Target
 * @property {string} env
 * @property {(topology: Topology) => Promise<Cluster>} submit the promise may never resolve
 */

/** @type {Target | undefined} */
let target;

/** @param {Target} to */
function setTarget(to) {
  target = to;
}

/** Returns undefined if the file is run by node without gstorm. */
function getTarget() {
  return target;
}

function env() {
  return target?.env ?? 'local';
}

module.exports = { setTarget, getTarget, env };
