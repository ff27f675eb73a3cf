'use strict';

const fs = require('node:fs');
const { BatchFrame } = require('./batch_frame');
const { Bytes } = require('./bytes');

/** @import { Head, Put } from './batch_frame' */
/** @import { HeldEmit } from '../runtime/held_emits' */

const MAX_BYTES = 32 * 1024;
const MAX_DELAY_MS = 2;
// Looking at the clock takes as long as a small handler. So flushIfDue does it at one of up to MAX_STRIDE calls, while these take less than
// QUICK_MS together. When handlers become slow all at once, output waits for that many of them, once.
const MAX_STRIDE = 8;
const QUICK_MS = 0.1;
const TERMINATOR = '\nend\n';

/**
 * Writes messages to the host. Nothing else writes to that pipe.
 *
 * Messages are buffered, so that a busy bolt does not need a system call, and does not wake the host, for each message. They are written
 * when the chunk of input is handled (from hold to release), when there are more than MAX_BYTES, or after MAX_DELAY_MS; outside of a
 * chunk, at the end of this turn of the event loop. Writing blocks while the pipe is full, which slows the component down.
 *
 * For a host that takes batches, emits, acks and fails are collected in one frame within the same limits. Another message ends that frame,
 * so that the order stays.
 */
class Outbox {
  #fd;
  #bytes = new Bytes();
  #batch = new BatchFrame(this.#bytes); // at the end of the bytes, unless it is empty
  #buffering = false; // there is something to write
  #since = 0; // when the first of it was sent
  #looked = 0; // when flushIfDue last looked at the clock
  #calls = 0; // of flushIfDue since then
  #stride = 1; // it looks again at this number of calls
  #held = false;
  #scheduled = false;
  #closed = false;
  #onHangup;

  /**
   * Called before each write. Returns a message to write before the others, if any.
   * @type {() => string | undefined}
   */
  preface = () => undefined;

  /**
   * @param {number} fd
   * @param {() => void} onHangup called once when the host has closed its end; later messages are discarded
   */
  constructor(fd, onHangup) {
    this.#fd = fd;
    this.#onHangup = onHangup;
  }

  /**
   * Sends a message.
   * @param {string} text the JSON text of an object, on one line
   */
  send(text) {
    if (!this.#buffering) this.#begin();
    this.#endBatch();
    this.#bytes.text(text);
    this.#bytes.text(TERMINATOR);
    this.#limit();
  }

  // The next six are for hosts that take batches.

  /**
   * See BatchFrame, also for the result.
   * @param {string | undefined} stream
   * @param {number | undefined} task
   * @param {Head} head
   * @param {unknown[] | string} values
   */
  emit(stream, task, head, values) {
    if (!this.#buffering) this.#begin();
    const done = this.#batch.emit(stream, task, head, values);
    this.#limit();
    return done;
  }

  /**
   * See BatchFrame.
   * @param {number} head
   * @param {string} text
   */
  emitNext(head, text) {
    if (!this.#batch.emitNext(head, text)) return false;
    this.#limit();
    return true;
  }

  /** @param {number} id */
  ack(id) {
    if (this.#batch.ackNext(id)) return;
    if (!this.#buffering) this.#begin();
    this.#batch.ack(id);
    this.#limit();
  }

  /** @param {number} id */
  fail(id) {
    if (!this.#buffering) this.#begin();
    this.#batch.fail(id);
    this.#limit();
  }

  /**
   * Adds a put to the batch. To be followed by together, so that it is in the frame that has the ack.
   * @param {Put} put
   */
  put(put) {
    this.#batch.put(put);
  }

  /**
   * Adds timers to the batch, as put does.
   * @param {string} timers see BatchFrame
   */
  timer(timers) {
    this.#batch.timer(timers);
  }

  /**
   * Adds emits and what belongs to them to the batch, so that all of it is in one frame.
   * @param {HeldEmit | undefined} first the first emit
   * @param {{ ack?: number, acks?: number[], position?: string }} others see BatchFrame
   */
  together(first, { ack, acks, position }) {
    if (!this.#buffering) this.#begin();
    for (let emit = first; emit !== undefined; emit = emit.next) this.#batch.emit(emit.stream, emit.task, emit.head, emit.values);
    if (position !== undefined) this.#batch.position = position;
    if (ack !== undefined && !this.#batch.ackNext(ack)) this.#batch.ack(ack);
    if (acks !== undefined) for (const id of acks) if (!this.#batch.ackNext(id)) this.#batch.ack(id);
    this.#limit();
  }

  /** Sends the answer to a command together with what the batch has collected. */
  sync() {
    if (!this.#buffering) this.#begin();
    if (this.#batch.isEmpty) return this.send('{"command":"sync"}');
    this.#batch.end(true);
    this.#bytes.text(TERMINATOR);
    this.#limit();
  }

  /** To be called before a chunk of input is handled, and release after it. */
  hold() {
    this.#held = true;
  }

  release() {
    this.#held = false;
    this.flush();
  }

  /** Writes the messages if MAX_DELAY_MS has passed. To be called between two handlers. */
  flushIfDue() {
    if (!this.#buffering || ++this.#calls < this.#stride) return;
    const now = performance.now();
    this.#stride = now - this.#looked < QUICK_MS ? Math.min(2 * this.#stride, MAX_STRIDE) : 1;
    this.#looked = now;
    this.#calls = 0;
    if (now - this.#since > MAX_DELAY_MS) this.flush();
  }

  /** Writes all buffered messages. */
  flush() {
    if (!this.#buffering) return;
    this.#buffering = false;
    this.#endBatch();
    if (!this.#closed) this.#write(this.#bytes.all);
    this.#bytes.clear();
  }

  #endBatch() {
    if (this.#batch.isEmpty) return;
    this.#batch.end();
    this.#bytes.text(TERMINATOR);
  }

  #limit() {
    if (this.#bytes.length + this.#batch.pending > MAX_BYTES) this.flush();
  }

  #begin() {
    this.#buffering = true;
    this.#since = performance.now();
    if (this.#held || this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.flush();
    });
  }

  /** @param {Buffer} bytes */
  #write(bytes) {
    try {
      const preface = this.preface();
      if (preface) this.#writeAll(Buffer.from(preface + TERMINATOR));
      this.#writeAll(bytes);
    } catch {
      this.#closed = true; // EPIPE, or the descriptor is closed
      this.#onHangup();
    }
  }

  /** @param {Buffer} bytes */
  #writeAll(bytes) {
    for (let at = 0; at < bytes.length; ) at += this.#writeSome(bytes, at);
  }

  /**
   * Returns the number of bytes written. A socket that is full returns EAGAIN instead of blocking.
   * @param {Buffer} bytes
   * @param {number} at
   */
  #writeSome(bytes, at) {
    try {
      return fs.writeSync(this.#fd, bytes, at);
    } catch (error) {
      if (/** @type {NodeJS.ErrnoException} */ (error).code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1); // sleeps for 1 ms
      return 0;
    }
  }
}

module.exports = { Outbox };
