'use strict';

const path = require('node:path');
const { submit: submitTopology } = require('../../run');
const { topology: declare } = require('../../topology');
const { QPromise } = require('./promise');

/** @import { Cluster } from '../../cluster' */
/** @import { Definition } from '../../describe/definition' */
/** @import { Settings } from '../../index' */

/** @typedef {{ definitions: Definition[] }} BuiltTopology the result of createTopology */
/** @typedef {{ name?: string, config?: Settings }} Options */
/** @typedef {(error: unknown, value?: unknown) => void} Callback */

/**
 * storm.submit(topology, options, callback). Resolves to the topology's name when it runs.
 * @param {BuiltTopology} topology
 * @param {Options | Callback} [options]
 * @param {Callback} [callback]
 */
function submit(topology, options, callback) {
  return send(topology, options, callback, () => {});
}

/** storm.localcluster(): the run that gstorm has started. */
function cluster() {
  /** @type {Cluster | undefined} */
  let running;
  return {
    /** @type {typeof submit} */
    submit: (topology, options, callback) =>
      send(topology, options, callback, (cluster) => {
        running = cluster;
      }),
    /** @param {Callback} [callback] */
    shutdown: (callback) => resolved(running?.shutdown()).nodeify(callback),
    /**
     * Calls a function of the topology.
     * @param {string} name
     * @param {string} text
     * @param {Callback} [callback]
     */
    execute: (name, text, callback) => resolved(running?.execute(name, text)).nodeify(callback),
  };
}

/**
 * @param {BuiltTopology} topology
 * @param {Options | Callback | undefined} options
 * @param {Callback | undefined} callback
 * @param {(cluster: Cluster) => void} onSubmitted
 * @returns {QPromise<string>}
 */
function send(topology, options, callback, onSubmitted) {
  if (typeof options === 'function') return send(topology, {}, options, onSubmitted);
  const name = options?.name ?? path.parse(process.argv[1]).name;
  const made = declare(name, (t) => t.configure(options?.config ?? {}));
  made.components.push(...topology.definitions);
  const submitted = submitTopology(made).then((running) => {
    onSubmitted(running);
    return name;
  });
  return resolved(submitted).nodeify(callback);
}

/**
 * @template T
 * @param {T | Promise<T>} value
 * @returns {QPromise<T>}
 */
function resolved(value) {
  return new QPromise((resolve) => resolve(value));
}

module.exports = { submit, cluster };
