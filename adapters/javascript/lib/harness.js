'use strict';

// Drives a topology step by step in a test. testing.js exports it, and testing.d.ts has the contracts of the methods.

const { spawn } = require('node:child_process');
const fs = require('node:fs');
const { createInterface } = require('node:readline');
const { GstormError } = require('./errors');
const { converter, decoded } = require('./types/decoders');
const tags = require('./types/tags');
const wire = require('./protocol/wire_values');
const { findProgram } = require('./describe/program');

/** @import { Socket } from 'node:net' */
/** @import { HarnessOptions, Row, Time } from './testing' */

/** gstorm could not run the topology. The message is gstorm's. */
class Failed extends GstormError {}

/** A component has reported an error. The message has its position and stack. */
class ComponentFailed extends Failed {}

/** @type {Record<string, new (message: string) => Error>} */
const ERRORS = { name: RangeError, usage: TypeError, component: ComponentFailed };

/**
 * A gstorm process that has loaded a topology, and answers the calls of one Harness at a time. The last one is kept for the next
 * test, which then need not load the file again. It only keeps this process alive during a call, and exits when its input ends.
 */
class Connection {
  /** @type {Connection | undefined} */
  static #idle;
  #child;
  #identity;
  /** @type {{ resolve: (line: string) => void, reject: (error: Error) => void }[]} */
  #calls = [];
  /** @type {string | undefined} why there are no more replies */
  #ended;

  /**
   * Returns a connection that nobody else uses.
   * @param {string[]} args the file, and what follows it in the command
   */
  static take(args) {
    const program = findProgram();
    const env = environment();
    const identity = JSON.stringify([program, args, env, process.cwd(), fs.statSync(args[0], { throwIfNoEntry: false })?.mtimeMs]);
    const idle = Connection.#idle;
    Connection.#idle = undefined;
    if (idle !== undefined && idle.#identity === identity && idle.#ended === undefined) return idle;
    idle?.close();
    return new Connection(program, args, env, identity);
  }

  /**
   * @param {string} program
   * @param {string[]} args
   * @param {NodeJS.ProcessEnv} env
   * @param {string} identity
   */
  constructor(program, args, env, identity) {
    this.#identity = identity;
    this.#child = spawn(program, ['__harness', ...args], { env, stdio: ['pipe', 'pipe', 'inherit'] });
    this.#child.on('error', () => this.#end(`there is no program ${program}: install gstorm, or set GSTORM to its path`));
    this.#child.on('close', () =>
      this.#end(`${program} has exited, and its error is on stderr; it must have the version of this library`),
    );
    this.#child.stdin.on('error', () => {}); // close follows
    createInterface({ input: this.#child.stdout }).on('line', (line) => {
      this.#calls.shift()?.resolve(line);
      this.#holdProcess();
    });
  }

  /**
   * Returns the value of a call, or throws its error.
   * @param {string} call
   * @param {Record<string, unknown>} [args]
   * @returns {Promise<any>}
   */
  async call(call, args = {}) {
    if (this.#ended !== undefined) throw new Failed(this.#ended);
    const given = Object.entries({ call, ...args }).filter(([, value]) => value !== undefined);
    this.#child.stdin.write(`{${given.map(([name, value]) => `"${name}":${wire.dumpOne(value, name)}`).join(',')}}\n`);
    const line = new Promise((resolve, reject) => {
      this.#calls.push({ resolve, reject });
    });
    this.#holdProcess();
    const reply = wire.load(await line);
    if (reply.error !== undefined) throw new (ERRORS[reply.kind] ?? Failed)(reply.error);
    const decode = reply.type && reply.value && converter(reply.type, '', decoded); // the value has tuples with typed fields
    return decode ? decode(reply.value) : reply.value;
  }

  /** Kills the topology, and keeps the connection. */
  async release() {
    if (this.#ended !== undefined) return;
    await this.call('stop');
    Connection.#idle?.close();
    Connection.#idle = this;
  }

  close() {
    this.#child.stdin.end();
  }

  /** @param {string} why */
  #end(why) {
    this.#ended ??= why;
    for (const { reject } of this.#calls.splice(0)) reject(new Failed(this.#ended));
  }

  #holdProcess() {
    const handles = [this.#child, /** @type {Socket} */ (this.#child.stdin), /** @type {Socket} */ (this.#child.stdout)];
    for (const handle of handles) handle[this.#calls.length > 0 ? 'ref' : 'unref']();
  }
}

/** Returns the environment of the tasks. They load the topology's file, whose tests must not run there. */
function environment() {
  /** @type {NodeJS.ProcessEnv} */
  const env = { GSTORM_NODE: process.execPath, ...process.env };
  delete env.NODE_TEST_CONTEXT;
  if (process.allowedNodeEnvironmentFlags.has('--test-only')) env.NODE_OPTIONS = `${env.NODE_OPTIONS ?? ''} --test-only`;
  return env;
}

class Harness {
  /** @type {Connection | undefined} */
  #connection;

  /**
   * @param {string[]} place the arguments that name the topology
   * @param {HarnessOptions} options
   */
  static async start(place, { args = [], config = {}, start, run, capture, allowErrors, timeout, test, ...unknown }) {
    for (const name of Object.keys(unknown)) throw new TypeError(`a harness has no option ${name}`);
    const settings = Object.entries(config).flatMap(([key, value]) => ['--set', `${key}=${JSON.stringify(value)}`]);
    const connection = Connection.take([...place, ...settings, '--', ...args.map(String)]);
    try {
      await connection.call('start', { time: start, run, capture, allow_errors: allowErrors, seconds: timeout });
    } catch (error) {
      connection.close();
      throw error;
    }
    const harness = new Harness();
    harness.#connection = connection;
    test?.after(() => harness.close());
    return harness;
  }

  /** @type {(spout: string, ...tuples: Row[]) => Promise<void>} */
  send = (spout, ...tuples) => this.sendOn(spout, 'default', ...tuples);

  /** @type {(spout: string, stream: string, ...tuples: Row[]) => Promise<void>} */
  sendOn = (spout, stream, ...tuples) => this.#step('send', { component: spout, stream, tuples });

  /** @type {(to: Time, spout?: string) => Promise<void>} */
  advanceWatermark = (to, spout) => this.#step('advance_watermark', { time: to, component: spout });

  /** @type {(seconds: number) => Promise<void>} */
  advanceClock = (seconds) => this.#step('advance_clock', { seconds });

  /** @type {(bolt: string, times?: number) => Promise<void>} */
  failNext = (bolt, times = 1) => this.#step('fail_next', { component: bolt, times });

  restart = () => this.#step('restart');

  /** @type {(spout?: string) => Promise<void>} */
  finish = (spout) => this.#step('finish', { component: spout });

  clear = () => this.#step('clear');

  /** @type {(component: string, options?: string | { stream?: string, named?: boolean }) => Promise<any[]>} */
  emitted = (component, options = {}) =>
    this.#call('emitted', { component, ...(typeof options === 'string' ? { stream: options } : options) });

  /** @type {(sink: string, options?: { named?: boolean }) => Promise<any[]>} */
  received = (sink, { named } = {}) => this.#call('received', { component: sink, named });

  /** @type {(component: string) => Promise<any[]>} */
  table = (component) => this.#call('table', { component });

  /** @type {(bolt: string, name: string | null, ...key: unknown[]) => Promise<unknown>} */
  state = async (bolt, name, ...key) => tags.restore(await this.#call('state', { component: bolt, name, key }));

  /** @type {(bolt: string, ...key: unknown[]) => Promise<Record<string, Date>>} */
  timers = async (bolt, ...key) => {
    const due = await this.#call('timers', { component: bolt, key });
    return Object.fromEntries(Object.entries(due).map(([name, at]) => [name, dateOf(at)]));
  };

  now = async () => dateOf(await this.#call('now'));

  errors = () => this.#call('errors');

  deadLetters = () => this.#call('dead_letters');

  log = () => this.#call('log');

  async close() {
    const connection = this.#connection;
    this.#connection = undefined;
    await connection?.release();
  }

  /**
   * @param {string} call
   * @param {Record<string, unknown>} [args]
   */
  async #call(call, args) {
    if (this.#connection === undefined) throw new Failed('the harness is closed');
    return this.#connection.call(call, args);
  }

  /**
   * @param {string} call
   * @param {Record<string, unknown>} [args]
   */
  async #step(call, args) {
    await this.#call(call, args);
  }
}

/** @param {number} seconds */
function dateOf(seconds) {
  return new Date(Math.round(seconds * 1000));
}

module.exports = { ComponentFailed, Failed, Harness };
