'use strict';

const { BoltCollector } = require('../runtime/bolt_collector');
const { Context } = require('../context');
const { SpoutCollector } = require('../runtime/spout_collector');

/** @import { Source } from '../protocol/batch' */
/** @import { Component, Hooks } from '../component' */
/** @import { Session } from '../protocol/session' */

/**
 * A message that a component of an older library sends to the host. Only an emit has a tuple, and what follows it here.
 * @typedef {object} Sent
 * @property {string} command
 * @property {string} [msg]
 * @property {unknown[]} tuple
 * @property {unknown} [id]
 * @property {unknown[] | null} [anchors]
 * @property {string | null} [stream]
 * @property {number | null} [task]
 */

/**
 * Runs a component in the style of storm.js: an instance whose handleNewCommand(message) handles everything, and whose
 * sendMsgToParent sends messages to the host. This class replaces the latter. BoltTask and SpoutTask call it.
 */
class StormRunner {
  #collector;
  #session;
  #component;
  /** @type {(() => void) | undefined} */
  #answered; // called when a spout sends sync
  /** @type {Hooks} */
  #instance = {}; // set by open

  /**
   * @param {Session} session
   * @param {Component} component
   */
  constructor(session, component) {
    this.#session = session;
    this.#component = component;
    const Collector = component.kind === 'spout' ? SpoutCollector : BoltCollector;
    this.#collector = new Collector(session, new Context(session));
    this.#collector.warnsOfTypes = false;
  }

  /** storm.js does not limit the number of tuples that are being handled. */
  get concurrency() {
    return Infinity;
  }

  async open() {
    const instance = await this.#component.newHooks();
    this.#instance = instance;
    instance.sendMsgToParent = (/** @type {Sent} */ message) => this.#send(message);
    await new Promise((resolve) => instance.initialize(this.#session.config, this.#session.context, resolve));
  }

  /**
   * Handles a tuple of a bolt, which acks or fails it at any time.
   * @param {string | number} id
   * @param {unknown[]} values
   * @param {Source} source
   */
  execute(id, values, { comp, stream, task }) {
    const message = { id: String(id), comp, stream, task, tuple: values }; // storm.js needs a string, also for tuples of a batch
    try {
      this.#instance.handleNewCommand(message);
    } catch (error) {
      this.#session.error(error, { tupleId: message.id });
      this.#session.send({ command: 'fail', id: message.id });
    }
  }

  next() {
    return this.#command('next', '');
  }

  /** @param {string} id */
  ack(id) {
    return this.#command('ack', id);
  }

  /** @param {string} id */
  fail(id) {
    return this.#command('fail', id);
  }

  activate() {
    return this.#command('activate', '');
  }

  deactivate() {
    return this.#command('deactivate', '');
  }

  get emitted() {
    return this.#collector.emitted;
  }

  /** A spout of storm.js never finishes. */
  takeFinished() {
    return false;
  }

  close() {}

  /**
   * Resolves when the spout answers. A method that the user has not overridden is not called, because in Apache's
   * storm.js it never answers.
   * @param {string} command
   * @param {string} id
   * @returns {Promise<void> | undefined}
   */
  #command(command, id) {
    const instance = this.#instance;
    if (instance[command] !== undefined && instance[command] === baseOf(instance)[command]) return undefined;
    return new Promise((resolve, reject) => {
      this.#answered = resolve;
      try {
        instance.handleNewCommand({ command, id });
      } catch (error) {
        reject(error);
      }
    });
  }

  /** @param {Sent} message */
  #send(message) {
    if (message.command === 'sync') this.#answered?.();
    else if (message.command === 'emit') this.#emit(message);
    else this.#session.send(message);
  }

  /** @param {Sent} message */
  #emit({ tuple, stream, task, id, anchors }) {
    const head = anchors && anchors.length > 0 ? anchors.flat() : (id ?? undefined);
    const options = { stream: stream ?? undefined, task: task || undefined, taskIds: true };
    const tasks = this.#collector.write(tuple, JSON.stringify(head), options);
    if (!options.task) tasks?.then((ids) => this.#instance.handleNewTaskId(ids));
  }
}

/**
 * Returns the prototype of storm.js's own class.
 * @param {Hooks} instance
 */
function baseOf(instance) {
  let base = instance;
  while (!Object.hasOwn(base, 'handleNewCommand')) base = Object.getPrototypeOf(base);
  return base;
}

/**
 * Returns what a component of storm.js declares to the host.
 * @param {any} source its class, or an object of it
 * @returns {string[]}
 */
function featuresOf(source) {
  const instance = source.prototype ?? source;
  if (instance.nextTuple) return instance.fail === baseOf(instance).fail ? [] : ['fail'];
  const takesDone = instance.process?.length > 1;
  return takesDone || /\.ack\b/.test(String(instance.process)) ? ['storm', 'manual_ack'] : ['storm'];
}

module.exports = { StormRunner, featuresOf };
