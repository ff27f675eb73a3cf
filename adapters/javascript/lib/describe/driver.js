'use strict';

const { Cluster } = require('../cluster');
const { Control } = require('./control');
const { DefinitionError, ProblemsError } = require('../errors');
const description = require('./description');
const { select } = require('./file_components');
const loadProblem = require('../diagnostics/load_problem');
const { load } = require('./loading');
const { PlainOutput } = require('./plain_output');
const problem = require('../diagnostics/problem');

/** @import { Options } from '../boot/options' */
/** @import { Streams } from '../boot/streams' */
/** @import { Chosen } from './loading' */
/** @import { Topology } from '../topology' */
/** @import { TopologyFile } from './topology_file' */

/**
 * The describing process: loads the file and sends the description of its topology. If the file has submitted the
 * topology itself, the process continues with the code after that. Exit status: 0, 1 for an error after the submission,
 * 2 for one before it.
 */
class Driver {
  #control;
  #options;
  #file;
  #mismatch;
  #submitted = false;
  #reported = false; // the result has been sent

  /**
   * @param {Streams} streams
   * @param {Options} options
   * @param {TopologyFile} file
   * @param {ProblemsError} [mismatch] an error to report instead of loading the file
   */
  constructor(streams, options, file, mismatch) {
    this.#control = streams.plain ? new PlainOutput(streams.output) : new Control(streams.input, streams.output);
    this.#options = options;
    this.#file = file;
    this.#mismatch = mismatch;
  }

  async run() {
    process.on('uncaughtException', (error) => this.#fail(error));
    process.on('exit', (code) => this.#onExit(code));
    try {
      if (this.#mismatch) throw this.#mismatch;
      this.#describe(await load(this.#file, this.#options.env, (topology) => this.#submit(topology)));
    } catch (error) {
      this.#fail(error);
    }
  }

  /**
   * @param {Chosen | undefined} chosen
   * @returns {never}
   */
  #describe(chosen) {
    const { components } = this.#options;
    if (components.length > 0) {
      this.#sendDescription(description.ofComponents(select(components, this.#file, chosen?.topology), this.#options));
    } else {
      if (chosen === undefined) throw this.#file.missing();
      const classes = this.#file.topologies().map(([name]) => name);
      this.#sendTopology(chosen.topology, { className: chosen.name, classes, driver: false });
    }
    return this.#exit(0);
  }

  /**
   * Sends the description of a topology that the file submits. Resolves to its cluster when gstorm has submitted it.
   * @param {Topology} topology
   */
  async #submit(topology) {
    if (this.#submitted) throw new DefinitionError(`${topology.name} is a second topology to be run; gstorm runs one`);
    if (this.#options.components.length > 0) return this.#describe({ name: topology.name, topology });
    this.#submitted = true;
    this.#sendTopology(topology, { className: topology.name, classes: [topology.name], driver: true });
    const control = this.#control;
    if (control instanceof PlainOutput || !control.isLasting) return this.#exit(0);
    await control.submitted();
    process.once('beforeExit', () => {
      control.send({ event: 'done' });
      this.#exit(0);
    });
    return new Cluster(control);
  }

  /**
   * @param {Topology} topology
   * @param {Parameters<typeof description.ofTopology>[2]} facts
   */
  #sendTopology(topology, facts) {
    this.#sendDescription(description.ofTopology(topology, this.#options, facts));
  }

  /**
   * Includes the path of the interpreter, because gstorm may have started a version manager's script.
   * @param {object} topology
   */
  #sendDescription(topology) {
    const message = { topology, interpreter: process.execPath };
    this.#control.send(message);
  }

  /** @param {unknown} error */
  #fail(error) {
    const problems = error instanceof ProblemsError ? error.problems : [loadProblem.of(error, this.#file.path)];
    this.#control.send({ problems });
    this.#exit(this.#submitted ? 1 : 2);
  }

  /**
   * Exits at once: what the file has opened, such as timers and connections, would keep the process running.
   * @param {number} code
   * @returns {never}
   */
  #exit(code) {
    this.#reported = true;
    return process.exit(code);
  }

  /**
   * Reports that user code has called process.exit. After the submission that is allowed.
   * @param {number} code
   */
  #onExit(code) {
    if (this.#reported || this.#submitted) return;
    this.#control.send({
      problems: [problem.error(`the file ended the process with exit(${code})`, { at: { file: this.#options.file } })],
    });
    process.exitCode = 2;
  }
}

module.exports = { Driver };
