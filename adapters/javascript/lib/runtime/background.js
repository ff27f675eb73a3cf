'use strict';

const handles = require('./open_handles');

/** @import { Worker } from 'node:worker_threads' */
/** @import { Handle } from './open_handles' */
/** @import { Services } from './services' */

/** @typedef {{ names: string, pieces: number }} Pending the names of unfinished work for messages, and how many pieces it is */

const CHECK_MS = 100;
// After this time without activity, a connection, thread or child process is taken for one that waits for more work.
const IDLE_MS = 2000;
// The same for threads and processes that a handler has started, because they are more likely to be computing.
const BUSY_MS = 5000;
// How often to report what the process waits for.
const REPORT_MS = 1000;

/**
 * The work that user code has started and that is unfinished when its component has closed. As usual in Node, the
 * process ends when nothing is left to do. Exceptions are things that would keep it for ever: servers and watchers are
 * not waited for, timers of Services run once more, and connections, threads and child processes are released when they
 * are idle.
 */
class Background {
  #services;
  /** @type {Set<Worker>} */
  #workers = new Set();
  /** @type {Map<Handle, { progress: number, at: number }>} */
  #activity = new Map(); // the last activity of each handle
  /** @type {string[]} */
  #released = [];
  /** @type {Set<NodeJS.Timeout>} */
  #due = new Set(); // timers of services that are waited for, because they run soon
  #servicesRan = false; // the timers of services have run once more

  /** @param {Services} services */
  constructor(services) {
    this.#services = services;
    process.on('worker', (worker) => {
      if (worker.constructor.name === 'InternalWorker') return; // Node's own, for import hooks
      this.#workers.add(worker);
      worker.once('exit', () => this.#workers.delete(worker));
    });
  }

  /**
   * Resolves when nothing is left to do, to the names of what was released.
   * @param {(pending: Pending) => void} onWaiting called every second
   * @param {() => number} abandoned returns how many abandoned calls are still running
   */
  async finished(onWaiting, abandoned) {
    this.#runServices();
    const check = setInterval(() => this.#check(), CHECK_MS).unref();
    let report;
    this.#check();
    await new Promise((resolve) => {
      process.once('beforeExit', resolve);
      report = setInterval(() => (this.#releaseAbandoned(abandoned()) ? resolve(undefined) : onWaiting(this.pending())), REPORT_MS).unref();
    });
    clearInterval(check);
    clearInterval(report);
    return this.#released;
  }

  /** Reports whether work of handlers is unfinished: timers, requests, threads and processes, without services. */
  isBusy() {
    const requests = handles.openRequests().reduce((sum, [count]) => sum + count, 0);
    if (requests > this.#services.timers().length) return true;
    return this.#open().some(
      (handle) => !handles.isConnection(handle) && !handles.isPassive(handle) && !this.#services.has(handle),
    );
  }

  /** Returns everything that keeps the process alive. */
  pending() {
    const open = describe(this.#open(), handles.openRequests());
    return open.pieces > 0 ? open : { names: 'work in a thread of Node (zlib, crypto)', pieces: 1 };
  }

  /** Returns what is certainly lost if the process exits now: unfinished writes of files, and processes that handlers have started. */
  unfinished() {
    const started = handles.openHandles().filter((handle) => handles.isProcess(handle) && !this.#services.has(handle));
    return describe(started, handles.openRequests({ timers: false }));
  }

  /**
   * Releases what is left if it can all belong to abandoned calls, whose tuples were retried. Returns whether it did. Node does not say
   * which call has started a timer or a connection, so each call is taken to wait for one. Writes of files and processes are waited for.
   * @param {number} calls
   */
  #releaseAbandoned(calls) {
    const { names, pieces } = this.pending();
    if (pieces > calls || this.unfinished().pieces > 0) return false;
    this.#released.push(`${names} of calls that took too long`);
    return true;
  }

  /** @returns {Handle[]} */
  #open() {
    return [...this.#workers, ...handles.openHandles()];
  }

  /** Runs the regular timers of services now, because they may write data that was collected since the last time. */
  #runServices() {
    for (const timer of this.#services.timers()) {
      if (isRegular(timer)) {
        timer._idleTimeout = 1;
        timer.refresh();
      } else if (timer._idleStart + timer._idleTimeout - performance.now() < IDLE_MS) this.#due.add(timer);
    }
    // Runs after them, because timers of the same length run in the order in which they were started.
    setTimeout(() => {
      this.#servicesRan = true;
      this.#check();
    }, 1);
  }

  #check() {
    if (this.#servicesRan) for (const timer of this.#services.timers()) if (!this.#due.has(timer)) timer.unref();
    for (const handle of this.#open()) {
      if (handles.isPassive(handle)) handle.unref();
      else if (this.#isIdle(handle)) this.#release(handle);
    }
  }

  /** @param {Handle} handle */
  #isIdle(handle) {
    const progress = handles.progress(handle);
    if (progress === undefined) return false;
    const now = performance.now();
    const last = this.#activity.get(handle);
    if (last === undefined || progress - last.progress >= 1) {
      this.#activity.set(handle, { progress, at: now });
      return false;
    }
    const limit = handles.isConnection(handle) || this.#services.has(handle) ? IDLE_MS : BUSY_MS;
    return now - last.at > limit;
  }

  /**
   * Closes the input of a child process, which may then continue for the same time again. Other idle handles no longer keep the process.
   * @param {Handle} handle
   */
  #release(handle) {
    if (handles.endInput(handle)) {
      this.#activity.delete(handle);
      return;
    }
    if (handles.isProcess(handle) && !this.#services.has(handle)) return; // computing, without input or output
    this.#released.push(handles.nameOf(handle));
    this.#workers.delete(/** @type {Worker} */ (handle));
    handle.unref();
  }
}

/**
 * @param {Handle[]} open
 * @param {ReturnType<typeof handles.openRequests>} requests
 * @returns {Pending}
 */
function describe(open, requests) {
  const names = [...open.map(handles.nameOf), ...requests.map(([, name]) => name)];
  return { names: names.join(', '), pieces: requests.reduce((sum, [count]) => sum + count, open.length) };
}

/**
 * Reports whether a timer runs repeatedly, so that it can run early: an interval, or a pause in a loop. A pause only
 * calls the native function that resolves a promise. Any other timer may be meant for one point in time.
 * @param {NodeJS.Timeout} timer
 */
function isRegular({ _repeat, _onTimeout }) {
  return _repeat !== null || (_onTimeout?.name === '' && /\[native code\]/.test(Function.prototype.toString.call(_onTimeout)));
}

module.exports = { Background };
