'use strict';

const { NodeStormComponent } = require('./component');

/** @import { Collector } from './collector' */

/** @typedef {{ id: string, tuple: unknown[] }} Data the message of a tuple */
/** @typedef {{ ack?: boolean }} AckOption */

/**
 * Makes a spout.
 * @param {(this: Collector, sync: () => void) => void} next has to call sync once
 */
function spout(next) {
  const made = new NodeStormComponent('spout');
  return made.on('next', () => next.call(made.collector, () => made.collector.sync()));
}

/**
 * Makes a bolt that acks, fails and anchors itself.
 * @param {(this: Collector, data: Data) => void} process
 */
function bolt(process) {
  const made = new NodeStormComponent('bolt');
  made.callsAck = /\.ack\b/.test(String(process));
  return made.on('tuple', (data) => process.call(made.collector, data));
}

/**
 * Makes a bolt whose tuples are anchored and acked. An error that it throws is logged and fails the tuple.
 * @param {(this: Collector, data: Data) => void} process
 */
function basicbolt(process) {
  return bolt(function (data) {
    try {
      process.call(anchoredTo(this, data), data);
      this.ack(data);
    } catch (error) {
      logError(this, error);
      this.fail(data);
    }
  });
}

/**
 * Makes a bolt whose tuples are anchored, and acked when it calls callback(error, { ack: true }). An error fails the tuple.
 * @param {(this: Collector, data: Data, callback: (error?: unknown, option?: AckOption) => void) => void} process
 */
function asyncbolt(process) {
  return bolt(function (data) {
    /** @type {(error?: unknown, option?: AckOption) => void} */
    const callback = (error, { ack = true } = {}) => {
      if (!error) return this.ack(data, !ack);
      logError(this, error);
      return this.fail(data);
    };
    try {
      process.call(anchoredTo(this, data), data, callback);
    } catch (error) {
      callback(error);
    }
  });
}

/**
 * Returns the collector with an emit that anchors to the tuple.
 * @param {Collector} collector
 * @param {Data} data
 * @returns {Collector}
 */
function anchoredTo(collector, data) {
  return Object.assign(Object.create(collector), {
    /** @type {Collector['emit']} */
    emit: (tuple, options) => collector.emit(tuple, { ...options, anchors: [data.id] }),
  });
}

/**
 * @param {Collector} collector
 * @param {any} error anything that was thrown
 */
function logError(collector, error) {
  collector.log(error?.stack ?? String(error));
}

// node-storm's oncebolt asks ZooKeeper whether it has seen a tuple id before. gstorm delivers each id once.
module.exports = { spout, bolt, basicbolt, asyncbolt, oncebolt: asyncbolt };
