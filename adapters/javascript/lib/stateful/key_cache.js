'use strict';

const { CollectionSlot } = require('./collection_slot');
const { Slot } = require('../protocol/slot');
const { TIMER_STREAM, TupleKeys } = require('./tuple_keys');

/** @import { Source } from '../protocol/batch' */
/** @import { Session } from '../protocol/session' */
/** @import { State } from './states' */

const LIMIT_KEY = 'gstorm.state.cache';
const LIMIT = 100_000;

/** What the process has of one key. */
class Entry {
  /** @type {Slot[]} */
  slots = []; // in the order of the states; set when the host has answered

  /** @param {unknown[]} key */
  constructor(key) {
    /** The key as JSON text. */
    this.key = TupleKeys.text(key);
    /** The key as handlers get it. */
    this.value = key.length === 1 ? key[0] : key;
  }
}

/** Keeps the values of the keys that were used last, so that the host is not asked for them again. */
class KeyCache {
  #session;
  #states;
  #keys;
  #limit;
  #inUse;
  /** @type {Map<string, Entry>} */
  #entries = new Map();
  /** @type {Map<string, Entry>} */
  #older = new Map(); // those that were not used since the last eviction
  /** @type {unknown[][] | undefined} */
  #rows; // of the current frame
  /** @type {Entry[]} */
  #ahead = []; // the entry of each row
  #next = 0;
  /** @type {Set<string>} */
  #forgotten = new Set(); // keys as JSON texts
  #hostWasEmpty = false; // at its last answer; then it has only keys that are here too, until one is dropped here
  #hasDropped = false;

  /**
   * @param {Session} session
   * @param {State[]} states
   * @param {(key: string) => Entry | undefined} [inUse] returns the entry of a key with unanswered tuples, which is not loaded again
   */
  constructor(session, states, inUse = () => undefined) {
    this.#inUse = inUse;
    this.#session = session;
    this.#states = states;
    this.#keys = new TupleKeys(session.context);
    this.#limit = session.config[LIMIT_KEY] ?? LIMIT;
    session.onEvict = () => {
      this.#hasDropped ||= this.#older.size > 0;
      this.#older = this.#entries;
      this.#entries = new Map();
    };
  }

  /**
   * Gets the values of all keys of a frame. Returns a promise if the host has to be asked for some; then it is called again.
   * @param {unknown[][]} rows
   * @param {Source} source
   */
  load(rows, source) {
    if (rows === this.#rows) return undefined;
    this.#rows = rows;
    this.#next = 0;
    /** @type {Entry[]} */
    const missing = [];
    const isTimer = source.stream === TIMER_STREAM; // the values are a name and a key
    this.#ahead = rows.map((values) => this.#find(isTimer ? /** @type {unknown[]} */ (values[1]) : values, source, missing));
    this.#trim();
    const hostHasNone = this.#hostWasEmpty && !this.#hasDropped;
    if (missing.length > 0 && !hostHasNone) return this.#ask(missing);
    for (const entry of missing) this.#fill(entry, {});
    return undefined;
  }

  /**
   * Has the values of a key loaded again for its next tuple. An abandoned call may still refer to the collections of the old entry.
   * @param {string} key as JSON text
   */
  forget(key) {
    this.#hasDropped = true;
    this.#forgotten.add(key);
  }

  /** Returns the entry of the next row of the frame. */
  next() {
    return this.#ahead[this.#next++];
  }

  /**
   * @param {unknown[]} values of a tuple, or of the key of a timer
   * @param {Source} source
   * @param {Entry[]} missing gets the entry if it is new
   */
  #find(values, source, missing) {
    const id = this.#keys.idOf(values, source);
    let entry = this.#entries.get(id) ?? this.#promote(id);
    if (entry === undefined || (this.#forgotten.size > 0 && this.#forgotten.delete(entry.key))) {
      const made = new Entry(this.#keys.of(values, source));
      entry = this.#inUse(made.key) ?? made;
      if (entry === made) missing.push(entry);
      this.#entries.set(id, entry);
    } else if (this.#entries.size >= this.#limit) {
      // The order of the map decides what is removed. As long as there is room, it does not matter.
      this.#entries.delete(id);
      this.#entries.set(id, entry);
    }
    return entry;
  }

  /**
   * Keeps an entry that the next eviction would remove, and returns it.
   * @param {string} id
   */
  #promote(id) {
    const entry = this.#older.get(id);
    if (entry !== undefined) {
      this.#older.delete(id);
      this.#entries.set(id, entry);
    }
    return entry;
  }

  /** Removes the entries that were not used for the longest time. Their changes have been sent before the host is asked for them again. */
  #trim() {
    for (const entries of [this.#older, this.#entries]) {
      for (const id of entries.keys()) {
        if (this.#entries.size + this.#older.size <= this.#limit) return;
        this.#hasDropped = true;
        entries.delete(id);
      }
    }
  }

  /** @param {Entry[]} entries */
  async #ask(entries) {
    const { values, empty = false } = await this.#session.valuesOf(entries.map(({ key }) => key));
    this.#hostWasEmpty = empty;
    entries.forEach((entry, i) => this.#fill(entry, values[i]));
  }

  /**
   * @param {Entry} entry
   * @param {Record<string, unknown>} values that the host has, by the name of their state
   */
  #fill(entry, values) {
    entry.slots = this.#states.map((state) => {
      if (state.collection) return new CollectionSlot(state, entry, values);
      return new Slot(state, entry, Object.hasOwn(values, state.name) ? values[state.name] : undefined);
    });
  }
}

module.exports = { Entry, KeyCache };
