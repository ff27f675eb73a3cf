'use strict';

// For tests of topologies, in any test framework:
//
//   import { complete } from 'gstorm/testing';
//   import wordCount from '../word_count.js';
//
//   const done = await complete(wordCount, { mock: { lines: [['to be'], ['or not to be']] } });
//   done.emitted('split');      // [['to'], ['be'], ['or'], ...]
//   done.acked;                 // 2
//
// harness() drives a topology step by step instead, and moves its time.

const { spawn } = require('node:child_process');
const path = require('node:path');
const { DefinitionError } = require('./errors');
const { ComponentFailed, Failed, Harness } = require('./harness');
const { Topology } = require('./topology');
const { findProgram } = require('./describe/program');

/** @import { Topology as PublicTopology } from './index' */
/** @import { Harness as PublicHarness, HarnessOptions, Mock } from './testing' */

/**
 * The JSON that `gstorm complete` prints.
 * @typedef {object} Result
 * @property {Record<string, Record<string, unknown[][]>>} emitted tuples by component and stream
 * @property {Record<string, string[]>} [streams] the streams by component; an older gstorm doesn't list them
 * @property {{ acked: number, failed: number, timed_out: number }} trees
 * @property {{ message: string }[]} errors
 */

/**
 * Starts a topology for a test that drives it step by step. The program gstorm is found as for complete. Rejects with Failed.
 * @param {PublicTopology | string} topology the topology, or the path of its file
 * @param {HarnessOptions} [options]
 * @returns {Promise<PublicHarness>}
 */
async function harness(topology, options = {}) {
  if (process.env.GSTORM_ROLE !== undefined) return new Promise(() => {}); // a task has loaded the file of the test
  return Harness.start(argumentsFor(topology), options);
}

/**
 * Runs a topology to its end with mocked spouts. Each of these emits the given tuples once, and does not replay failed
 * ones. Otherwise the topology runs as with `gstorm run`, in processes of its own. The program gstorm has to be on the
 * PATH, or named by the environment variable GSTORM. Rejects with Failed.
 * @param {PublicTopology | string} topology the topology, or the path of its file
 * @param {object} [options]
 * @param {Record<string, Mock>} [options.mock] the tuples by spout id
 * @param {unknown[]} [options.args] arguments for the file
 * @param {number} [options.timeout] the number of seconds after which spouts that are not mocked are stopped
 */
async function complete(topology, { mock = {}, args = [], timeout } = {}) {
  const command = [
    'complete',
    ...argumentsFor(topology),
    '--mock',
    '-',
    ...(timeout === undefined ? [] : ['--for', `${timeout}s`]),
    '--',
    ...args.map(String),
  ];
  const { out, log, status } = await gstorm(command, mockText(mock));
  if (out === '') throw new Failed(log.trim());
  return new Completion(JSON.parse(out), log, status === 0);
}

/**
 * Returns mocked tuples as JSON text.
 * @param {Record<string, Mock>} mock
 */
function mockText(mock) {
  try {
    return JSON.stringify(mock);
  } catch {
    return require('./protocol/wire_values').dumpOne(mock, 'mock'); // it has a BigInt
  }
}

/** @param {PublicTopology | string} topology */
function argumentsFor(topology) {
  if (!(topology instanceof Topology)) return [String(topology)];
  if (topology.at === undefined)
    throw new DefinitionError(`where topology ${topology.name} was declared is not known; name its file`);
  return [path.resolve(topology.at.file), '--class', topology.name];
}

/**
 * Runs gstorm to its end.
 * @param {string[]} command
 * @param {string} input
 * @returns {Promise<{ out: string, log: string, status: number | null }>}
 */
function gstorm(command, input) {
  const program = findProgram();
  return new Promise((resolve, reject) => {
    const child = spawn(program, command);
    const output = { out: '', log: '' };
    child.stdout.setEncoding('utf8').on('data', (text) => {
      output.out += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text) => {
      output.log += text;
    });
    child.on('error', () =>
      reject(new Failed(`there is no program ${program}: install gstorm, or set GSTORM to its path`)),
    );
    child.on('close', (status) => resolve({ ...output, status }));
    child.stdin.on('error', () => {}).end(input);
  });
}

/**
 * Throws a RangeError that lists the valid names if a component or its stream does not exist.
 * @param {Record<string, string[]>} streams
 * @param {string} component
 * @param {string} stream
 */
function checkNames(streams, component, stream) {
  if (!Object.hasOwn(streams, component))
    throw new RangeError(`the topology has no component "${component}" (its components: ${Object.keys(streams).join(', ')})`);
  if (!streams[component].includes(stream))
    throw new RangeError(`component "${component}" has no stream "${stream}" (its streams: ${streams[component].join(', ')})`);
}

/** The result of a run. */
class Completion {
  #result;

  /**
   * @param {Result} result
   * @param {string} log
   * @param {boolean} success
   */
  constructor(result, log, success) {
    this.#result = result;
    /** Everything that gstorm wrote to stderr: output of the components, log lines and errors. */
    this.log = log;
    /** Whether the topology ran to its end. */
    this.success = success;
  }

  /**
   * Returns the values of the tuples that a component emitted on a stream, in the order of the emits. The tuples of several tasks are in no
   * particular order. Throws a RangeError if the topology has no such component or stream.
   * @param {string} component
   * @param {string} [stream]
   */
  emitted(component, stream = 'default') {
    if (this.#result.streams !== undefined) checkNames(this.#result.streams, component, stream);
    return this.#result.emitted[component]?.[stream] ?? [];
  }

  /** The number of the spouts' tuples that were acked. */
  get acked() {
    return this.#result.trees.acked;
  }

  /** The number of the spouts' tuples that failed or timed out. */
  get failed() {
    return this.#result.trees.failed + this.#result.trees.timed_out;
  }

  /** The messages of the errors that components reported. */
  get errors() {
    return this.#result.errors.map(({ message }) => message);
  }
}

module.exports = { complete, Completion, ComponentFailed, Failed, harness };

/**
 * Makes the type checker compare the exports with testing.d.ts, which does not declare the constructor of Completion.
 * @template {Omit<typeof import('./testing'), 'Completion'> & { Completion: { prototype: import('./testing').Completion } }} T
 * @typedef {T} Declared
 */
/** @typedef {Declared<typeof module.exports>} Exports */
