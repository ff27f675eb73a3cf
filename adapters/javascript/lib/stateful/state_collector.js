'use strict';

const { BoltCollector } = require('../runtime/bolt_collector');
const { HeldEmits } = require('../runtime/held_emits');
const { idOf, settle } = require('../tuple');

/** @import { Anchors } from '../runtime/bolt_collector' */
/** @import { Context } from '../context' */
/** @import { BoltEmitOptions } from '../index' */
/** @import { Session } from '../protocol/session' */
/** @import { StateChanges } from './state_changes' */
/** @import { Tuple } from '../tuple' */

/** Sends all that comes of a tuple together with its ack. */
class StateCollector extends BoltCollector {
  #held;
  /** @type {Tuple | undefined} */
  #tuple; // that is being handled

  /**
   * @param {Session} session
   * @param {Context} context
   */
  constructor(session, context) {
    const held = new HeldEmits(session);
    super(session, context, held);
    this.#held = held;
  }

  /** The id of the tuple that is being handled. */
  get tupleId() {
    return idOf(/** @type {Tuple} */ (this.#tuple));
  }

  /** @param {Tuple} tuple */
  begin(tuple) {
    this.#tuple = tuple;
  }

  /**
   * What is emitted in the name of other tuples than the current one is sent at once, because their handlers have ended.
   * @param {unknown[]} values
   * @param {BoltEmitOptions | undefined} options
   * @param {Anchors} [anchors]
   */
  emit(values, options, anchors) {
    this.#held.holds = this.#tuple !== undefined && anchors === this.#tuple;
    return super.emit(values, options, anchors);
  }

  /** Does nothing, because a tuple is acked when its handler has returned. */
  ack() {}

  /**
   * Ends the work on the current tuple. Sends what came of it, and its ack, unless it has failed: then it returns false.
   * @param {Tuple} tuple
   * @param {StateChanges} changes
   */
  commit(tuple, changes) {
    const emits = this.#end();
    if (!settle(tuple)) {
      changes.undo();
      return false;
    }
    changes.keep(this.session);
    this.session.sendTogether(emits, { ack: /** @type {number} */ (idOf(tuple)) });
    return true;
  }

  /** Ends the work on the current tuple, of which nothing is sent. */
  drop() {
    this.#end();
  }

  #end() {
    this.#tuple = undefined;
    return this.#held.take();
  }
}

module.exports = { StateCollector };
