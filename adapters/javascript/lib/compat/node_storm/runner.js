'use strict';

const { BoltCollector } = require('../../runtime/bolt_collector');
const { Context } = require('../../context');
const { LEVELS } = require('../../log');
const { SpoutCollector } = require('../../runtime/spout_collector');

/** @import { Source } from '../../protocol/batch' */
/** @import { Session } from '../../protocol/session' */
/** @import { Sent } from '../storm_runner' */
/** @import { NodeStormComponent } from './component' */

/** @typedef {ReturnType<typeof topologyContext>} TopologyContext */

/** Runs a component in the style of node-storm. BoltTask and SpoutTask call it. */
class NodeStormRunner {
  #session;
  #component;
  #collector;
  /** @type {(() => void) | undefined} */
  #synced; // ends the current next

  /**
   * @param {Session} session
   * @param {NodeStormComponent} component
   */
  constructor(session, component) {
    this.#session = session;
    this.#component = component;
    const Collector = component.kind === 'spout' ? SpoutCollector : BoltCollector;
    this.#collector = new Collector(session, new Context(session));
    this.#collector.warnsOfTypes = false;
    component.context = topologyContext(session);
    component.queue = (message) => this.#send(/** @type {Sent} */ (message));
  }

  /** node-storm does not limit the number of tuples that are being handled. */
  get concurrency() {
    return Infinity;
  }

  open() {
    this.#component.emit('prepare', this.#component.context);
  }

  /**
   * @param {string | number} id
   * @param {unknown[]} values
   * @param {Source} source
   */
  execute(id, values, { comp, stream, task }) {
    const message = { id: String(id), comp, stream, task, tuple: values }; // node-storm needs a string, also for tuples of a batch
    try {
      this.#component.emit('tuple', message);
    } catch (error) {
      this.#session.error(error, { tupleId: message.id });
      this.#session.send({ command: 'fail', id: message.id });
    }
  }

  /** @returns {Promise<void>} */
  next() {
    return new Promise((resolve, reject) => {
      this.#synced = resolve;
      try {
        this.#component.emit('next', { command: 'next' });
      } catch (error) {
        reject(error);
      }
    });
  }

  // node-storm does not answer the following commands by itself, and a handler need not call sync.

  /** @param {string} id */
  ack(id) {
    this.#component.emit('ack', { command: 'ack', id });
  }

  /** @param {string} id */
  fail(id) {
    this.#component.emit('fail', { command: 'fail', id });
  }

  activate() {
    this.#component.emit('activate', { command: 'activate' });
  }

  deactivate() {
    this.#component.emit('deactivate', { command: 'deactivate' });
  }

  get emitted() {
    return this.#collector.emitted;
  }

  /** A spout of node-storm never finishes. */
  takeFinished() {
    return false;
  }

  close() {}

  /**
   * Sends a message of the component. Throws an EmitError if a tuple can't be sent.
   * @param {Sent} message
   */
  #send(message) {
    if (message.command === 'sync') this.#synced?.();
    else if (message.command === 'log') this.#session.log(LEVELS.info, String(message.msg));
    else if (message.command === 'emit') this.#emit(message);
    else this.#session.send(message);
  }

  /** @param {Sent} message */
  #emit({ tuple, id, anchors, stream, task }) {
    const head = anchors && anchors.length > 0 ? anchors : (id ?? undefined);
    const options = { stream: stream ?? undefined, task: task ?? undefined, taskIds: true };
    const tasks = this.#collector.write(tuple, JSON.stringify(head), options);
    if (options.task === undefined) tasks?.then((ids) => this.#component.emit('tasks', ids));
  }
}

/**
 * Returns the context that node-storm's components get.
 * @param {Session} session
 */
function topologyContext({ config, context }) {
  const tasks = Object.entries(context['task->component'] ?? {});
  /** @param {string[]} components */
  const componentTasks = (components) => tasks.filter(([, component]) => components.includes(component)).map(([task]) => task);
  const sources = context['source->stream->grouping'] ?? {};
  return {
    /** @param {string} [key] */
    config: (key) => (key ? config[key] : config),
    componentId: () => context['task->component']?.[context.taskid],
    taskId: () => context.taskid,
    downstreamTasks: (stream = 'default') => componentTasks(Object.keys(context['stream->target->grouping']?.[stream] ?? {})),
    upstreamTasks: (stream = 'default') =>
      componentTasks(Object.keys(sources).filter((source) => Object.hasOwn(sources[source], stream))),
  };
}

module.exports = { NodeStormRunner };
