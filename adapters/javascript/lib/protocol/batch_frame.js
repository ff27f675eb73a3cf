'use strict';

/** @import { Bytes } from './bytes' */

/**
 * The anchors or the message id of an emit: JSON text, a number, or undefined for none.
 * @typedef {string | number | undefined} Head
 */

/**
 * A value of a state that the host has to be sent. A frame has only the last one of each, because the host applies a frame as a whole.
 * @typedef {object} Put
 * @property {string} json an array of state, key and value as JSON text; it is read when the frame ends
 * @property {number} length the approximate length of the text
 * @property {number} queued the length that the frame has counted; 0 if the put is in no frame
 */

// Stands for "no ack yet". It is not 1 less than any id.
const NONE = -2;

/** Collects emits, fails and acks for one frame to a host that takes batches. The host applies the emits first. */
class BatchFrame {
  #bytes;
  #begun = false; // there are emits at the end of the bytes; the last group has this stream and task
  /** @type {string | undefined} */
  #stream;
  /** @type {number | undefined} */
  #task;
  /** @type {Head} */
  #head;
  /** @type {Put[]} */
  #puts = [];
  #putsLength = 0;
  #timers = '';
  #fails = '';
  #acks = '';
  #first = NONE; // the current range of acks
  #last = NONE;

  /**
   * Where the source of a spout is behind the last emit, as JSON text.
   * @type {string | undefined}
   */
  position;

  /** @param {Bytes} bytes nothing else may be written there between the first emit and the end */
  constructor(bytes) {
    this.#bytes = bytes;
  }

  /**
   * Returns false, and changes nothing, if Bytes.plain does not take one of the values.
   * @param {string | undefined} stream as JSON text; undefined for the default stream
   * @param {number | undefined} task
   * @param {Head} head
   * @param {unknown[] | string} values the values of the tuple, or their JSON text
   */
  emit(stream, task, head, values) {
    const bytes = this.#bytes;
    const before = bytes.length;
    if (!this.#begun) bytes.text('{"command":"batch","emits":[{');
    if (!this.#begun || stream !== this.#stream || task !== this.#task) this.#group(stream, task, head);
    else if (head !== this.#head) this.#row('],[', head);
    if (!this.#put(values)) {
      bytes.truncate(before);
      return false;
    }
    this.#begun = true;
    this.#stream = stream;
    this.#task = task;
    this.#head = head;
    return true;
  }

  /**
   * Emits a tuple of one short text to the default stream, if the last emit had the same head and stream. Returns whether it did.
   * It is a faster way for bolts that emit several words for each tuple.
   * @param {number} head
   * @param {string} text
   */
  emitNext(head, text) {
    if (head !== this.#head || !this.#begun || this.#stream !== undefined || this.#task !== undefined) return false;
    return this.#bytes.nextRow(text);
  }

  /**
   * Begins a range of acks.
   * @param {number} id
   */
  ack(id) {
    this.#closeRange();
    this.#first = this.#last = id;
  }

  /**
   * Acks a tuple if it follows the last one that was acked, so that the frame gets no longer. Returns whether it did.
   * @param {number} id
   */
  ackNext(id) {
    if (id !== this.#last + 1) return false;
    this.#last = id;
    return true;
  }

  /** @param {Put} put */
  put(put) {
    const { length, queued } = put;
    if (queued === 0) this.#puts.push(put);
    this.#putsLength += length - queued;
    put.queued = length;
  }

  /** @param {string} timers changed ones as JSON texts, with commas between them */
  timer(timers) {
    this.#timers += this.#timers === '' ? timers : `,${timers}`;
  }

  /** @param {number} id */
  fail(id) {
    this.#fails += this.#fails === '' ? id : `,${id}`;
  }

  get isEmpty() {
    return !this.#begun && this.#last === NONE && this.#fails === '';
  }

  /** The approximate length of what is written at the end. */
  get pending() {
    return this.#putsLength + this.#timers.length + this.#fails.length + this.#acks.length;
  }

  /**
   * Completes the frame. The next emit, ack or fail begins another.
   * @param {boolean} [sync] whether the frame also answers the host's command
   */
  end(sync = false) {
    this.#closeRange();
    let text = this.#begun ? ']]}]' : '{"command":"batch"';
    if (this.position !== undefined) text += `,"position":${this.position}`;
    if (this.#puts.length > 0) text += `,"puts":[${this.#takePuts()}]`;
    if (this.#timers !== '') text += `,"timers":[${this.#timers}]`;
    if (this.#fails !== '') text += `,"fails":[${this.#fails}]`;
    if (this.#acks !== '') text += `,"acks":[${this.#acks}]`;
    this.#bytes.text(sync ? `${text},"sync":true}` : `${text}}`);
    this.#timers = this.#fails = this.#acks = '';
    this.position = undefined;
    this.#begun = false;
  }

  /**
   * @param {string | undefined} stream
   * @param {number | undefined} task
   * @param {Head} head
   */
  #group(stream, task, head) {
    let text = this.#begun ? ']]},{' : '';
    if (stream !== undefined) text += `"stream":${stream},`;
    if (task !== undefined) text += `"task":${task},`;
    this.#bytes.text(text);
    this.#row('"tuples":[[', head);
  }

  /**
   * @param {string} before
   * @param {Head} head
   */
  #row(before, head) {
    const bytes = this.#bytes;
    bytes.text(before);
    if (typeof head === 'number') bytes.number(head);
    else if (head === undefined) bytes.text('null');
    else bytes.text(head);
  }

  /** @param {unknown[] | string} values */
  #put(values) {
    this.#bytes.text(',');
    if (typeof values !== 'string') return this.#bytes.row(values);
    this.#bytes.text(values);
    return true;
  }

  #takePuts() {
    let text = '';
    for (const put of this.#puts) {
      text += text === '' ? put.json : `,${put.json}`;
      put.queued = 0;
    }
    this.#puts.length = this.#putsLength = 0;
    return text;
  }

  #closeRange() {
    if (this.#last === NONE) return;
    if (this.#acks !== '') this.#acks += ',';
    this.#acks += this.#first === this.#last ? this.#first : `[${this.#first},${this.#last}]`;
    this.#last = NONE;
  }
}

module.exports = { BatchFrame };
