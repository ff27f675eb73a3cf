'use strict';

const { BoltRunner } = require('../runtime/bolt_runner');
const { CallTimeoutError, StateError } = require('../errors');
const { idOf, isSettled, streamOf, valuesOf } = require('../tuple');
const { KeyCache } = require('./key_cache');
const { KeyedCollector } = require('./keyed_collector');
const { Lanes } = require('./lanes');
const { returning } = require('../runtime/returning');
const { accessClass } = require('./state_access');
const { stateCallClass } = require('./state_call');
const { StateChanges } = require('./state_changes');
const { TimeSlice } = require('../runtime/time_slice');
const { TIMER_STREAM } = require('./tuple_keys');

/** @import { Source } from '../protocol/batch' */
/** @import { Bolt } from '../bolt' */
/** @import { Context } from '../context' */
/** @import { Lane } from './lanes' */
/** @import { Session } from '../protocol/session' */
/** @import { Access } from './state_access' */
/** @import { Tuple } from '../tuple' */

/**
 * Runs the hooks of a bolt with state that is concurrent or batching: one call for each key at a time, in the order of arrival. What a call
 * has emitted and changed is sent with the acks of its tuples. If it fails, they and all later tuples of the key go back to the host.
 */
class KeyedRunner extends BoltRunner {
  #cache;
  #collector;
  #States;
  #lanes = new Lanes();
  #gathers;
  #maxSize;
  #slice = new TimeSlice(this.session, () => this.#schedule());
  #running = 0;
  #asked = 0; // how often the host was asked for values
  #answered = 0;
  #isDue = false; // a call of #schedule
  #isClosed = false;
  /** @type {Map<string, number>} */
  #blocked = new Map(); // keys whose tuples go back unhandled, each with the tuple that has failed
  /** @type {Access | undefined} */
  #access; // of the call whose ctx is being made
  /** @type {WeakMap<Access, (timer: (tupleId: string | number) => string) => void>} */
  #timers = new WeakMap();
  /**
   * Whether the task may pass more tuples. It does not change while the task passes those that it has read, so that their values are asked
   * for together: more input arrives ahead of each answer.
   */
  hasRoom = true;
  /** Called when hasRoom or isIdle may have changed. */
  onChange = () => {};

  /**
   * @param {Session} session
   * @param {Bolt} bolt
   */
  constructor(session, bolt) {
    super(session, bolt);
    this.#gathers = bolt.handlerName === 'batch';
    this.#maxSize = 'maxSize' in bolt ? Number(bolt.maxSize) : Infinity;
    this.#cache = new KeyCache(session, bolt.states, (key) => this.#lanes.byKey.get(key)?.entry);
    this.#collector = /** @type {KeyedCollector} */ (this.collector);
    this.#States = accessClass(bolt.states);
    this.Call = stateCallClass(this.Call, this.#States, bolt.hasTimers, () => this.#access, (access, timer) =>
      this.#timers.get(access)?.(timer),
    );
  }

  /** @param {Context} context */
  newCollector(context) {
    return new KeyedCollector(this.session, context);
  }

  async open() {
    if (!this.session.takes('state') || !this.session.takes('order')) throw new StateError('the bolt has state, which only gstorm keeps');
    await super.open();
  }

  returningHandler() {
    return returning(this.hooks, this.bolt.handlerName, this.#gathers ? 2 : 1, this.bolt.tick, this.bolt.hasTimers && this.#timer);
  }

  get #timer() {
    return this.bolt.timer ?? this.hooks.timer;
  }

  /** Whether no call is running or could start. */
  get isIdle() {
    return this.#running === 0 && this.#lanes.ready.length === 0;
  }

  /**
   * Asks for the values that the tuples of a frame need. Other keys don't wait for the answer.
   * @param {unknown[][]} rows
   * @param {Source} source
   */
  load(rows, source) {
    const loading = this.#cache.load(rows, source);
    if (loading === undefined) return undefined;
    this.#asked += 1;
    const handler = this.session.handlerBegins();
    loading.then(() => {
      this.session.handlerEnds(handler);
      this.#answered += 1;
      this.#scheduleSoon();
    });
    return undefined;
  }

  /** @param {Tuple} tuple */
  handle(tuple) {
    const entry = this.#cache.next();
    if (this.#blocked.has(entry.key)) return this.session.fail(idOf(tuple));
    this.#lanes.add(entry, this.#asked, tuple, this.#gathers, this.#maxSize);
    return this.#scheduleSoon();
  }

  tick() {
    if (!this.#gathers) return super.tick();
    return this.flush();
  }

  /** Ends the open batches. */
  flush() {
    this.#lanes.closeAll();
    return this.#scheduleSoon();
  }

  /**
   * See Executing.resume. Failures with lower ids stay, because the host may not have read them yet.
   * @param {number} id
   */
  resume(id) {
    for (const [key, failed] of this.#blocked) if (failed === id) this.#blocked.delete(key);
  }

  async close() {
    if (this.#gathers) {
      this.tick();
      while (!this.isIdle) await new Promise((resolve) => (this.onChange = () => resolve(undefined)));
    }
    this.#isClosed = true;
    await super.close();
  }

  #scheduleSoon() {
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(() => this.#schedule());
  }

  /** Starts the calls that can run. */
  #schedule() {
    this.#isDue = false;
    if (this.#isClosed) return;
    const { ready, isFull } = this.#lanes;
    if (isFull && this.#gathers) this.#lanes.closeAll(); // no tick can arrive
    while (ready.length > 0 && this.#running < this.concurrency && ready[0].needs <= this.#answered) {
      if (this.#gathers && !this.#slice.allowsCall()) break;
      this.#run(/** @type {Lane} */ (ready.shift()));
    }
    if (this.isIdle) this.#slice.end();
    this.hasRoom = !isFull && this.#running + ready.length < this.concurrency;
    this.onChange();
  }

  /**
   * Runs the first call of a lane and answers its tuples.
   * @param {Lane} lane
   */
  async #run(lane) {
    const { session } = this;
    const { tuples } = lane.turns[0];
    const anchors = this.#gathers ? tuples : tuples[0];
    const changes = new StateChanges();
    const access = (this.#access = new this.#States(lane.entry, changes));
    const call = new this.Call(anchors);
    this.#access = undefined;
    if (this.bolt.hasTimers) this.#timers.set(access, (timer) => changes.setTimer(timer(idOf(tuples[0]))));
    this.#collector.hold(anchors);
    this.#running += 1;
    const handler = session.handlerBegins();
    let hasFailed = false;
    try {
      let result;
      if (streamOf(tuples[0]) === TIMER_STREAM) result = this.#timer.call(this.hooks, valuesOf(tuples[0])[0], call);
      else result = this.#gathers ? this.hooks.batch(lane.entry.value, [...tuples], call) : this.hooks.process(anchors, call);
      const later = this.results.emit(result, call, this.returning);
      this.checkResult(await (later ? new Promise((resolve, reject) => void this.limit.watch(later, call, resolve, reject)) : result));
      changes.check();
    } catch (error) {
      hasFailed = true;
      if (error instanceof CallTimeoutError) this.#cache.forget(lane.entry.key);
      session.error(error, { tupleId: tuples.length === 1 ? String(idOf(tuples[0])) : undefined, batch: tuples.map(idOf) });
    }
    this.#States.end(access);
    if (hasFailed || tuples.some(isSettled)) {
      changes.undo();
      this.#blocked.set(lane.entry.key, Number(idOf(tuples[0])));
      for (const tuple of this.#lanes.remove(lane)) session.fail(idOf(tuple));
    } else {
      changes.keep(session);
      session.sendTogether(this.#collector.release(anchors), { acks: tuples.map((tuple) => Number(idOf(tuple))) });
      this.#lanes.advance(lane);
    }
    session.handlerEnds(handler);
    this.#running -= 1;
    this.#scheduleSoon();
  }
}

module.exports = { KeyedRunner };
