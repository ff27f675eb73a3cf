'use strict';

const { BoltCollector } = require('../runtime/bolt_collector');
const { HeldEmits } = require('../runtime/held_emits');
const { settle } = require('../tuple');

/** @import { Anchors } from '../runtime/bolt_collector' */
/** @import { Context } from '../context' */
/** @import { BoltEmitOptions } from '../index' */
/** @import { Session } from '../protocol/session' */
/** @import { Tuple } from '../tuple' */

/** Holds the emits of each of several concurrent calls, which it knows by their tuples. KeyedRunner answers the tuples. */
class KeyedCollector extends BoltCollector {
  /** @type {WeakMap<object, HeldEmits>} */
  #held = new WeakMap(); // a failed call stays, so that what its promises emit later is discarded too
  #route;

  /**
   * @param {Session} session
   * @param {Context} context
   */
  constructor(session, context) {
    /** @type {{ to: Pick<Session, 'emit'> }} */
    const route = { to: session };
    super(session, context, { emit: (stream, task, head, values) => route.to.emit(stream, task, head, values), emitNext: () => false });
    this.#route = route;
  }

  /**
   * Begins to hold the emits of a call.
   * @param {Tuple | Tuple[]} anchors
   */
  hold(anchors) {
    this.#held.set(anchors, new HeldEmits(this.session));
  }

  /**
   * Returns the emits of a call that has succeeded. Later ones are sent at once.
   * @param {Tuple | Tuple[]} anchors
   */
  release(anchors) {
    const emits = this.#held.get(anchors)?.take();
    this.#held.delete(anchors);
    return emits;
  }

  /**
   * @param {unknown[]} values
   * @param {BoltEmitOptions | undefined} options
   * @param {Anchors} [anchors]
   */
  emit(values, options, anchors) {
    this.#route.to = (anchors && this.#held.get(anchors)) || this.session;
    return super.emit(values, options, anchors);
  }

  /** Does nothing, because a tuple is acked when its handler has returned. */
  ack() {}

  /**
   * Has the call of a tuple fail when its handler has returned.
   * @param {Tuple | Tuple[]} tuples
   */
  fail(tuples) {
    for (const tuple of Array.isArray(tuples) ? tuples : [tuples]) settle(tuple);
  }
}

module.exports = { KeyedCollector };
