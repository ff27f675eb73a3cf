'use strict';

const { Stream } = require('node:stream');
const { DefinitionError } = require('../../errors');
const { createCollector } = require('./collector');

/** @import { Streams } from '../../describe/outputs' */
/** @import { Session } from '../../protocol/session' */
/** @import { TopologyContext } from './runner' */

/**
 * What node-storm's spout() and bolt() return. It is a stream of messages, because users' tests rely on that: the
 * host's messages are written to it, and the component's messages are read from it. The host's messages are also its
 * events: 'prepare' with the topology's context, 'tuple', 'next', 'ack', 'fail', 'activate', 'deactivate', 'tasks'.
 */
class NodeStormComponent extends Stream {
  writable = true;
  readable = true;
  /** @type {(object | null)[]} */
  #unread = [];
  #paused = false;
  /** @type {TopologyContext | undefined} */
  context;
  /** Whether the code of a bolt's handler has a call of ack. */
  callsAck = false;

  /** @param {'spout' | 'bolt'} kind */
  constructor(kind) {
    super();
    this.kind = kind;
    /** @type {Streams} */
    this.outputs = {};
    this.config = {};
    this.implementation = { type: 'file' };
    /** @type {number | undefined} */
    this.parallelism = undefined;
    this.collector = createCollector(this);
  }

  /** What the component declares to the host. */
  get features() {
    if (this.kind === 'spout') return this.listenerCount('fail') > 0 ? ['fail'] : [];
    return this.callsAck ? ['storm', 'manual_ack'] : ['storm'];
  }

  /** @param {string[]} fields */
  declareOutputFields(fields) {
    return this.declareStream('default', false, fields);
  }

  /**
   * declareStream(id, direct, fields), or declareStream(id, fields).
   * @param {string} id
   * @param {boolean | string[]} direct
   * @param {string[]} [fields]
   */
  declareStream(id, direct, fields = /** @type {string[]} */ (direct)) {
    if (Object.hasOwn(this.outputs, id)) throw new DefinitionError(`Stream with id "${id}" is already defined`);
    this.outputs[id] = direct === true ? { fields, direct } : { fields };
    return this;
  }

  /** @param {Session} session */
  newRunner(session) {
    const { NodeStormRunner } = require('./runner');
    return new NodeStormRunner(session, this);
  }

  /**
   * Takes a message of the host.
   * @param {{ command?: string, stream?: string } | number[]} message
   */
  write(message) {
    if (Array.isArray(message)) this.emit('tasks', message);
    else this.emit(message.command ?? (message.stream === '__heartbeat' ? '__heartbeat' : 'tuple'), message);
    return !this.#paused;
  }

  /**
   * The stream ends when all tuples and commands have been answered.
   * @param {Parameters<NodeStormComponent['write']>[0]} [message]
   */
  end(message) {
    if (message !== undefined) this.write(message);
    this.writable = false;
    this.collector.end();
  }

  /**
   * Sends a message of the component; null is the end. In a task, NodeStormRunner replaces this method.
   * @param {object | null} message
   */
  queue(message) {
    this.#unread.push(message);
    this.#flow();
  }

  pause() {
    this.#paused = true;
  }

  resume() {
    this.#paused = false;
    this.#flow();
    this.emit('drain');
    return this;
  }

  #flow() {
    while (this.#unread.length > 0 && !this.#paused) {
      const message = this.#unread.shift();
      if (message !== null) this.emit('data', message);
      else {
        this.readable = false;
        this.emit('end');
        this.emit('close');
      }
    }
  }
}

module.exports = { NodeStormComponent };
