'use strict';

const fs = require('node:fs');
const path = require('node:path');
const { EmitError } = require('../errors');
const { Inbox } = require('./inbox');
const { LEVELS, setLevel } = require('../log');
const { MetricLog } = require('../diagnostics/metric_log');
const { Outbox } = require('./outbox');

/** @import { Head, Put } from './batch_frame' */
/** @import { HeldEmit } from '../runtime/held_emits' */
/** @import { Message, StoredValues } from './inbox' */

/**
 * The context that the host sends in the handshake. Older hosts leave out parts of it.
 * @typedef {{
 *   taskid: number,
 *   componentid?: string,
 *   'task->component'?: Record<string, string>,
 *   'stream->outputfields'?: Record<string, string[]>,
 *   'stream->target->grouping'?: Record<string, Record<string, unknown>>,
 *   'source->stream->fields'?: Record<string, Record<string, string[]>>,
 *   'source->stream->grouping'?: Record<string, Record<string, { type: string, fields?: string[] }>>,
 * }} HostContext
 */
/**
 * @typedef {object} Receiver
 * @property {(message: Message, isLast: boolean) => void} message isLast: no further message has arrived yet
 * @property {() => void} end there will be no more messages
 * @property {() => void} hangup the host reads no more output
 */
/** @typedef {{ calls: ((receiver: Receiver) => void)[] } & Receiver} Recorder */

const EXTENSION = 'gstorm';
const FEATURES = ['finished', 'busy', 'error_at', 'batch', 'level', 'end', 'profile', 'steps', 'started'];
const HEARTBEAT_MS = 1000;
const STEPS_MS = 500;
const SILENCE_SECS = 30; // after which Storm takes a component for hung, if its configuration says nothing
const BATCH_SECS = 300; // gstorm's default limit for a call that gets a batch

/**
 * A task's side of the multilang protocol: the handshake, messages from the host, and messages to it.
 *
 * If the host offers gstorm's extension, the session uses it, with batches. Otherwise (Storm) it speaks the classic protocol.
 */
class Session {
  /** @type {Inbox | undefined} */
  #inbox;
  #input;
  #outbox;
  /** @type {Receiver | undefined} */
  #receiver;
  #open = false;
  /** @type {object[]} */
  #unsent = []; // messages from before the handshake
  /** @type {string[]} */
  #features = [];
  #batches = false;
  /** @type {((ids: number[]) => void)[]} */
  #awaitingIds = []; // in the order of the emits
  /** @type {((answer: StoredValues) => void)[]} */
  #awaitingValues = []; // in the order of the questions
  /** @type {Map<number, number>} */
  #handlers = new Map(); // the start time of each asynchronous handler, by a number of its own
  #lastHandler = 0;
  /** @type {NodeJS.Timeout | undefined} */
  #heartbeats; // set while the input is paused
  /** @type {import('../diagnostics/profile').Profile | undefined} */
  #profile;
  /** Is called when the host wants the cached keys evicted that were not used since the last call. */
  onEvict = () => {};
  #sendSteps = () => {};
  #done = false;
  #saidEnd = false;
  #metrics = new MetricLog(this);
  #isInitialized = false;
  #patienceMs = Infinity; // see initialized

  /** Whether the task itself fails handlers that exceed callLimit, so that the host must not restart the process for them. */
  limitsCalls = false;
  /** Whether a call of the handler gets a batch of tuples, which has a longer default for callLimit. */
  getsBatches = false;
  /** How many calls have exceeded callLimit and are still running. */
  abandonedCalls = 0;

  /**
   * The component's configuration, after the handshake.
   * @type {Record<string, any>}
   */
  config = {};
  /** @type {HostContext} */
  context = { taskid: 0 };

  /**
   * @param {number} input
   * @param {number} output
   */
  constructor(input, output) {
    this.#input = input;
    this.#outbox = new Outbox(output, () => setImmediate(() => this.#receiver?.hangup()));
  }

  /**
   * Reads the host's first message and answers it. Resolves to false if there is none.
   * @param {string[]} [features] those that this component takes beside FEATURES
   * @returns {Promise<boolean>}
   */
  handshake(features = []) {
    return new Promise((resolve) => {
      this.#receiver = {
        message: (message) => resolve(this.#accept(message, features)),
        end: () => resolve(false),
        hangup: () => resolve(false),
      };
      this.#inbox = new Inbox(this.#input, {
        messages: (messages) => this.#deliver(messages),
        heartbeat: () => this.#answerHeartbeat(),
        level: setLevel,
        evict: () => this.onEvict(),
        profile: (seconds) => this.#sample(seconds),
        taskIds: (ids) => this.#takeAnswer(this.#awaitingIds, ids),
        values: (answer) => this.#takeAnswer(this.#awaitingValues, answer),
        unreadable: (error) => this.log(LEVELS.error, `the host sent invalid JSON: ${error.message.slice(0, 200)}`),
        end: () => this.#receiver?.end(),
      });
    });
  }

  /**
   * Sets the receiver. It first gets the messages that have arrived since the handshake.
   * @param {Receiver} receiver
   */
  receive(receiver) {
    const recorded = /** @type {Recorder} */ (this.#receiver).calls;
    this.#receiver = receiver;
    recorded.forEach((call) => call(receiver));
  }

  /**
   * Sends a message that is JSON text already.
   * @param {string} text
   */
  sendText(text) {
    this.#outbox.send(text);
  }

  /** @param {object} message */
  send(message) {
    this.#outbox.send(JSON.stringify(message));
  }

  /**
   * Reports whether the host has offered a feature that this component takes.
   * @param {string} feature
   */
  takes(feature) {
    return this.#features.includes(feature);
  }

  /** Whether the host takes batches. */
  get batches() {
    return this.#batches;
  }

  /** Whether the host speaks Storm's protocol without gstorm's extension. */
  get isClassic() {
    return this.#features.length === 0;
  }

  /**
   * To be called when the component is initialized. A host that isn't told how long a handler has been running takes a component for hung
   * if it gets no answer. So from now on there is none while a handler has been running for more than half of the time that the host waits.
   */
  initialized() {
    this.#isInitialized = true;
    if (this.isClassic) this.#patienceMs = (this.callLimit * 1000) / 2;
    if (!this.takes('started')) return;
    this.send({ command: 'started' });
    this.#outbox.flush();
  }

  /** How many seconds one call of a handler may take; Infinity if there is no limit. */
  get callLimit() {
    const general = this.config['supervisor.worker.timeout.secs'] ?? SILENCE_SECS;
    const isLonger = this.getsBatches && !this.isClassic && Number(general) === SILENCE_SECS;
    const limit = this.config['topology.subprocess.timeout.secs'] ?? (isLonger ? BATCH_SECS : general);
    return limit > 0 ? Number(limit) : Infinity;
  }

  /**
   * Emits a tuple to a host that takes batches, without asking for task ids. See BatchFrame for the parameters and the result.
   * @param {string | undefined} stream
   * @param {number | undefined} task
   * @param {Head} head
   * @param {unknown[] | string} values
   */
  emit(stream, task, head, values) {
    return this.#outbox.emit(stream, task, head, values);
  }

  /**
   * See BatchFrame.
   * @param {number} head
   * @param {string} text
   */
  emitNext(head, text) {
    return this.#outbox.emitNext(head, text);
  }

  /** @param {string | number} id as the host sent it: a number for a tuple of a batch */
  ack(id) {
    if (this.#batches && typeof id === 'number') this.#outbox.ack(id);
    else this.#outbox.send(`{"command":"ack","id":${JSON.stringify(id)}}`);
  }

  /** @param {string | number} id */
  fail(id) {
    if (this.#batches && typeof id === 'number') this.#outbox.fail(id);
    else this.#outbox.send(`{"command":"fail","id":${JSON.stringify(id)}}`);
  }

  /**
   * Sends an emit and resolves to the ids of the tasks that got the tuple.
   * @param {string} text
   * @returns {Promise<number[]>}
   */
  emitForIds(text) {
    return new Promise((resolve) => {
      this.#awaitingIds.push(resolve);
      this.#readOrPause();
      this.#outbox.send(text);
    });
  }

  /**
   * Sends emits and what belongs to them in one frame. See Outbox.together.
   * @param {HeldEmit | undefined} first
   * @param {Parameters<Outbox['together']>[1]} others
   */
  sendTogether(first, others) {
    this.#outbox.together(first, others);
  }

  /**
   * Changes a state, together with the next call of sendTogether.
   * @param {Put} put
   */
  put(put) {
    this.#outbox.put(put);
  }

  /**
   * Sets and deletes timers, together with the next call of sendTogether.
   * @param {string} timers see BatchFrame
   */
  timer(timers) {
    this.#outbox.timer(timers);
  }

  /**
   * Asks the host for the states of keys.
   * @param {string[]} keys as JSON texts
   * @returns {Promise<StoredValues>}
   */
  valuesOf(keys) {
    return new Promise((resolve) => {
      this.#awaitingValues.push(resolve);
      this.#readOrPause();
      this.#outbox.send(`{"command":"get","keys":[${keys.join(',')}]}`);
      this.#outbox.flush();
    });
  }

  /** Answers a spout's command. */
  answer() {
    if (this.#batches) this.#outbox.sync();
    else this.#sync();
  }

  /**
   * Samples where the component's time goes.
   * @param {number} seconds
   */
  #sample(seconds) {
    const { Profile } = require('../diagnostics/profile'); // most tasks never need it
    this.#profile ??= new Profile((stacks) => this.send({ command: 'profile', params: stacks }));
    this.#profile.extend(seconds);
  }

  /**
   * Reports the figures of a flow's steps while they change, and at the end.
   * @param {import('../flows/step_meter').StepMeter} meter
   */
  reportSteps(meter) {
    this.#sendSteps = () => {
      const params = meter.report();
      if (params) this.send({ command: 'steps', params });
    };
    setInterval(this.#sendSteps, STEPS_MS).unref();
  }

  /** Tells the host that the spout has nothing more to emit. Hosts that don't know the message don't get it. */
  finished() {
    if (this.#features.includes('finished')) this.#outbox.send('{"command":"finished"}');
  }

  /**
   * @param {string} name
   * @param {unknown} value
   * @param {'count' | 'gauge'} type
   */
  metric(name, value, type) {
    if (this.isClassic) this.#metrics.note(String(name), value, type);
    else this.send({ command: 'metrics', name: String(name), params: value, type });
  }

  /**
   * Sends a line for the log; before the handshake, it waits for that.
   * @param {number} level
   * @param {string} message
   */
  log(level, message) {
    this.#sendWhenOpen({ command: 'log', msg: message, level });
  }

  /**
   * Reports an error of the component to the host, with its place.
   * @param {unknown} error
   * @param {object} [about]
   * @param {string} [about.tupleId] the tuple that was being handled
   * @param {number} [about.lost] how many tuples or pieces of work are lost because of the error
   * @param {unknown[]} [about.batch] the ids of the tuples that fail together
   */
  error(error, { tupleId, lost, batch } = {}) {
    const report = require('../diagnostics/error_report'); // most tasks never need it
    this.#sendWhenOpen(report.message(error, { tupleId, lost, batch, config: this.config, at: this.#features.includes('error_at') }));
  }

  /**
   * Reports an error that happened while no tuple was being handled. If it is an EmitError, the tuple that could not be emitted is lost.
   * @param {unknown} error
   */
  errorOutside(error) {
    this.error(error, { lost: error instanceof EmitError ? 1 : 0 });
  }

  /** To be called when an asynchronous handler starts. Returns what handlerEnds needs. */
  handlerBegins() {
    this.#handlers.set(++this.#lastHandler, performance.now());
    return this.#lastHandler;
  }

  /** Restarts the time of the running handlers. To be called between the calls of a series, because the limit applies to each call. */
  handlersAdvance() {
    const now = performance.now();
    for (const handler of this.#handlers.keys()) this.#handlers.set(handler, now);
  }

  /** @param {number} handler */
  handlerEnds(handler) {
    this.#handlers.delete(handler);
  }

  /**
   * Stops reading tuples until resume is called. The input is still read while an answer of the host is awaited, because it arrives there
   * too. Heartbeats are sent without being asked for.
   */
  pause() {
    if (this.#heartbeats) return;
    this.#heartbeats = setInterval(() => this.#answerHeartbeat(), HEARTBEAT_MS);
    this.#readOrPause();
  }

  resume() {
    if (!this.#heartbeats) return;
    clearInterval(this.#heartbeats);
    this.#heartbeats = undefined;
    this.#readOrPause();
  }

  /** Closes the input when the component has ended, so that it does not keep the process alive. */
  closeInput() {
    clearInterval(this.#heartbeats);
    this.#inbox?.close();
  }

  #readOrPause() {
    if (this.#heartbeats && this.#awaitingIds.length === 0 && this.#awaitingValues.length === 0) this.#inbox?.pause();
    else this.#inbox?.resume();
  }

  /**
   * To be called before each handler.
   * @param {boolean} isLast no further message has arrived yet, so earlier output must not wait for this handler
   */
  betweenHandlers(isLast) {
    if (isLast) this.#outbox.flush();
    else this.#outbox.flushIfDue();
  }

  /**
   * Says that the component has ended, but the process waits for work that user code has started. To be called repeatedly, because the host
   * kills a process that is silent for long.
   * @param {string} names the names of that work
   */
  waitsFor(names) {
    if (this.#features.includes('end')) this.send({ command: 'end', msg: names });
    else if (!this.#saidEnd) this.log(LEVELS.info, `the end waits for ${names}`);
    this.#saidEnd = true;
  }

  /** To be called when the component has ended normally, before the process exits. */
  done() {
    this.#done = true;
  }

  /**
   * Tells the host before each write whether background work is going on, so that it knows that work is lost if the process is killed.
   * @param {() => boolean} isBusy reports whether work of earlier handlers is still going on
   */
  watchBackground(isBusy) {
    if (!this.#features.includes('end')) return;
    let told = false;
    this.#outbox.preface = () => {
      const isUnknown = this.#handlers.size > 0 || this.#heartbeats !== undefined; // isBusy would count their timers
      const busy = !this.#done && (isUnknown ? told : isBusy());
      if (busy === told) return undefined;
      told = busy;
      return busy ? '{"command":"background"}' : '{"command":"background","idle":true}';
    };
  }

  /** Sends what is left when the process exits. If the host doesn't get "end", it knows that the exit was not a normal one. */
  finish() {
    this.#metrics.write();
    this.#sendSteps();
    if (this.#done && this.#features.includes('end')) this.#outbox.send('{"command":"end"}');
    this.#outbox.flush();
  }

  /** @param {Message[]} messages */
  #deliver(messages) {
    this.#outbox.hold();
    for (let i = 0; i < messages.length; i++) this.#receiver?.message(messages[i], i === messages.length - 1);
    this.#outbox.release();
  }

  /**
   * @template T
   * @param {((answer: T) => void)[]} awaiting
   * @param {T} answer
   */
  #takeAnswer(awaiting, answer) {
    awaiting.shift()?.(answer);
    this.#readOrPause();
  }

  /**
   * @param {any} message the first one
   * @param {string[]} features
   */
  #accept(message, features) {
    this.#receiver = recorder();
    this.config = message.conf ?? {};
    this.context = message.context ?? {};
    this.send(this.#negotiate(message[EXTENSION], features));
    this.#writePid(message.pidDir);
    this.#open = true;
    this.#unsent.forEach((unsent) => this.send(unsent));
    return true;
  }

  /**
   * @param {{ v: number, features?: string[] } | undefined} offer
   * @param {string[]} features
   */
  #negotiate(offer, features) {
    if (!(offer && offer.v >= 1)) return { pid: process.pid };
    this.#features = [...FEATURES, ...features].filter((feature) => offer.features?.includes(feature));
    this.#batches = this.#features.includes('batch');
    return { pid: process.pid, [EXTENSION]: { v: 1, features: this.#features } };
  }

  /**
   * Storm's supervisor finds orphaned processes by these files.
   * @param {string | undefined} dir
   */
  #writePid(dir) {
    if (!dir) return;
    try {
      fs.writeFileSync(path.join(dir, String(process.pid)), '');
    } catch (error) {
      this.log(LEVELS.warn, `can't write the pid file: ${/** @type {Error} */ (error).message}`);
    }
  }

  /** @param {object} message */
  #sendWhenOpen(message) {
    if (this.#open) this.send(message);
    else this.#unsent.push(message);
  }

  #sync() {
    this.#outbox.send('{"command":"sync"}');
  }

  /** The answer contains the time of the oldest running handler, so that the host can report one that never ends. */
  #answerHeartbeat() {
    const [oldest] = this.#handlers.values();
    if (oldest !== undefined && performance.now() - oldest > this.#patienceMs) return undefined;
    if (oldest === undefined && this.#features.includes('end') && isIdle()) return this.send({ command: 'sync', idle: true });
    if (oldest === undefined || !this.#features.includes('busy')) return this.#sync();
    const most = this.limitsCalls && this.#isInitialized ? 0.99 * this.callLimit : Infinity;
    const busy = Math.min(Math.round(performance.now() - oldest) / 1000, most);
    return this.send(this.#isInitialized ? { command: 'sync', busy } : { command: 'sync', busy, initializing: true });
  }
}

/** Reports whether only pipes, such as the input, keep the event loop running: no timer, file or connection. */
function isIdle() {
  return process.getActiveResourcesInfo().every((resource) => resource === 'PipeWrap');
}

/**
 * Returns a receiver that records its calls.
 * @returns {Recorder}
 */
function recorder() {
  /** @type {Recorder['calls']} */
  const calls = [];
  return {
    calls,
    message: (message, isLast) => calls.push((receiver) => receiver.message(message, isLast)),
    end: () => calls.push((receiver) => receiver.end()),
    hangup: () => calls.push((receiver) => receiver.hangup()),
  };
}

module.exports = { Session };
