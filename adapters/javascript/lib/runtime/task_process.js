'use strict';

const { Background } = require('./background');
const { checkNames } = require('../describe/error_rules');
const { ProblemsError } = require('../errors');
const { find, ofFlow } = require('../describe/file_components');
const { load } = require('../describe/loading');
const log = require('../log');
const { logPrints } = require('../diagnostics/printed_lines');
const { Services } = require('./services');
const { Session } = require('../protocol/session');

/** @import { Options } from '../boot/options' */
/** @import { Streams } from '../boot/streams' */
/** @import { Definition } from '../describe/definition' */
/** @import { Task } from './task' */
/** @import { Topology } from '../topology' */
/** @import { TopologyFile } from '../describe/topology_file' */

/** The process of one task: loads the user's file, finds the component by its name and runs it. Errors are reported to the host. */
class TaskProcess {
  #session;
  #unread;
  #options;
  #file;
  #mismatch;
  /** @type {Promise<boolean> | undefined} */
  #handshake;
  /** @type {Task<any> | undefined} */
  #task; // set while it runs
  #services = new Services();
  #background = new Background(this.#services);

  /**
   * @param {Streams & { input: number }} streams
   * @param {Options} options
   * @param {TopologyFile} file
   * @param {ProblemsError} [mismatch] an error to report instead of loading the file
   */
  constructor(streams, options, file, mismatch) {
    this.#session = new Session(streams.input, streams.output);
    this.#unread = streams.unread === true;
    this.#options = options;
    this.#file = file;
    this.#mismatch = mismatch;
  }

  async run() {
    const session = this.#session;
    log.setSink((level, message) => session.log(level, message));
    log.redirectConsole(console);
    if (this.#unread) logPrints(session);
    process.on('SIGINT', () => {}); // gstorm gets the Ctrl-C too, and ends its tasks in order
    process.on('exit', () => {
      this.#task?.exiting();
      session.finish();
      closeInspector();
    });
    /** @param {unknown} error */
    const fail = (error) => this.#fail(error);
    process.once('uncaughtException', fail);
    let definition;
    try {
      definition = await this.#services.run(() => this.#definition());
    } catch (error) {
      return fail(error);
    }
    // Without a handshake the host is gone: nobody sends tuples or reads a report. What the file has opened, such as timers and
    // connections, would keep the process running.
    if (!(await this.#connect([...(definition.component.features ?? []), 'migrate']))) process.exit(0);
    if (session.takes('migrate'))
      return require('../stateful/migration_task').runMigrations(session, /** @type {any} */ (definition.component).states);
    try {
      checkNames(session.config, this.#file.path);
    } catch (error) {
      return fail(error);
    }
    process.off('uncaughtException', fail);
    this.#task = this.#newTask(definition);
    return this.#task.run();
  }

  /**
   * Does the handshake, once. Resolves to false if the host has sent nothing.
   * @param {string[]} [features] those that only some components take
   */
  #connect(features) {
    this.#handshake ??= this.#session.handshake(features);
    return this.#handshake;
  }

  /** @param {Definition} definition */
  #newTask({ kind, component }) {
    let Task = kind === 'spout' ? require('./spout_task').SpoutTask : require('./bolt_task').BoltTask;
    if (/** @type {any} */ (component).isKeyed?.(this.#session.config)) Task = require('../stateful/keyed_task').KeyedTask;
    // The component has newRunner, since it is of this file, and makes the runner for its kind.
    return new Task(this.#session, /** @type {any} */ (component), this.#services, this.#background);
  }

  /** @returns {Promise<Definition>} */
  async #definition() {
    if (this.#mismatch) throw this.#mismatch;
    const [name] = this.#options.components;
    const plan = process.env.GSTORM_STEPS;
    delete process.env.GSTORM_STEPS;
    return new Promise((resolve, reject) => {
      /** @param {Topology} [topology] */
      const found = (topology) => resolve(plan ? ofFlow(name, plan, this.#file, topology) : find(name, this.#file, topology));
      load(this.#file, this.#options.env, (topology) => {
        found(topology);
        return new Promise(() => {}); // only the describing process runs the code after the submission
      })
        .then((chosen) => found(chosen?.topology))
        .catch(reject);
    });
  }

  /**
   * Reports an error and exits. If the user's file has thrown it, the report contains the original error, with its
   * stack, and not the problem that was made of it for the describing process.
   * @param {unknown} error
   */
  async #fail(error) {
    await this.#connect();
    this.#session.error((error instanceof ProblemsError && error.cause) || error);
    process.exit(1);
  }
}

/** Disconnects a debugger. Otherwise Node would not exit before the debugger has disconnected itself. */
function closeInspector() {
  if (`${process.execArgv} ${process.env.NODE_OPTIONS}`.includes('--inspect')) require('node:inspector').close();
}

module.exports = { TaskProcess };
