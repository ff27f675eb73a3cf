'use strict';

const { log } = require('./log');
const { Metrics } = require('./metrics');

/** @import { Context as PublicContext } from './index' */
/** @import { HostContext, Session } from './protocol/session' */

/**
 * What a component knows about itself and its topology, and its log and metrics. The ctx objects that handlers get inherit from it.
 * @implements {PublicContext}
 */
class Context {
  /** @param {Session} session after the handshake */
  constructor(session) {
    this.log = log;
    this.metrics = new Metrics(session);
    /** The topology's configuration, overridden by the component's. */
    this.conf = session.config;
    /** The context as the host has sent it. */
    this.raw = session.context;
    this.taskId = this.raw.taskid;
    this.componentId = this.raw.componentid ?? this.raw['task->component']?.[this.taskId] ?? '';
    /** @type {string} */
    this.topologyName = this.conf['topology.name'];
    /**
     * Returns the ids of a component's tasks in ascending order.
     * @param {string} id
     */
    this.componentTasks = (id) => componentTasks(this.raw, id);
    /** The index of this task among those of its component, from 0. */
    this.taskIndex = this.componentTasks(this.componentId).indexOf(this.taskId);
  }

  /**
   * Returns the lines of all files without their line breaks, for loops with and without await.
   * @param {(string | URL)[]} files
   */
  readLines(...files) {
    return require('./runtime/read_lines').readLines(files);
  }
}

/**
 * @param {HostContext} context
 * @param {string} id
 */
function componentTasks(context, id) {
  return Object.entries(context['task->component'] ?? {})
    .filter(([, component]) => component === id)
    .map(([task]) => Number(task))
    .sort((a, b) => a - b);
}

module.exports = { Context };
