'use strict';

const fs = require('node:fs');
const { Batch, Block } = require('./batch');
const { Frames } = require('./frames');
const wire = require('./wire_values');
const wordBatch = require('./word_batch');

/** @import { Readable } from 'node:stream' */
/** @import { Source } from './batch' */

/** @typedef {Source & { id: string, tuple: unknown[] }} TupleMessage a tuple for a bolt */
/**
 * A command for a spout. A next with n asks for up to n tuples, and brings the ids of tuples that were acked or failed. Only a seek has a
 * position.
 * @typedef {{ command: string, id: string, n?: number, acks?: string[], fails?: string[], position?: unknown }} Command
 */
/**
 * The answer to a question for the states of keys: an object for each, with the states that have a value. empty: no key at all has one.
 * @typedef {{ values: Record<string, unknown>[], empty?: boolean }} StoredValues
 */
/** @typedef {Batch | Block | TupleMessage | Command} Message */
/**
 * @typedef {object} Receiver
 * @property {(messages: Message[]) => void} messages the messages of one chunk of input
 * @property {() => void} heartbeat
 * @property {(name: string) => void} level the log level has changed
 * @property {() => void} evict the host wants the cached keys evicted that were not used lately
 * @property {(seconds: number) => void} profile the host wants samples for so long
 * @property {(ids: number[]) => void} taskIds the answer to an emit
 * @property {(answer: StoredValues) => void} values the answer to a question for the values of keys
 * @property {(error: Error) => void} unreadable
 * @property {() => void} end there is no more input
 */

/**
 * Reads messages from the host, one chunk of the pipe at a time. Heartbeats and answers have methods of their own, because they are
 * answered even while the component waits for promises.
 */
class Inbox {
  /** @type {Readable} */
  #stream;
  #frames = new Frames();
  /** @type {Receiver} */
  #receiver;
  #evicts = false; // the current chunk has a command to evict
  #heartbeats = 0; // in the current chunk

  /**
   * Begins to read.
   * @param {number} fd
   * @param {Receiver} receiver
   */
  constructor(fd, receiver) {
    this.#receiver = receiver;
    this.#stream = readable(fd);
    this.#stream.on('data', (chunk) => this.#take(chunk));
    this.#stream.on('end', () => receiver.end());
    this.#stream.on('error', () => receiver.end());
  }

  /** Stops reading until resume is called. The pipe fills up, so the host has to wait. */
  pause() {
    this.#stream.pause();
  }

  resume() {
    this.#stream.resume();
  }

  close() {
    this.#stream.destroy();
  }

  /** @param {Buffer} chunk */
  #take(chunk) {
    /** @type {Message[]} */
    const messages = [];
    this.#heartbeats = 0;
    this.#evicts = false;
    for (const text of this.#frames.push(chunk)) {
      try {
        this.#sort(text, messages);
      } catch (error) {
        this.#receiver.unreadable(/** @type {Error} */ (error)); // of JSON.parse
      }
    }
    if (this.#evicts) this.#receiver.evict();
    if (messages.length > 0) this.#receiver.messages(messages);
    // Answered last, because the answer tells the host that the messages before it have been started.
    for (; this.#heartbeats > 0; this.#heartbeats--) this.#receiver.heartbeat();
  }

  /**
   * @param {string} text
   * @param {Message[]} messages
   */
  #sort(text, messages) {
    if (text.trim() === '') return;
    const message = wordBatch.parse(text) ?? wire.load(text);
    if (Array.isArray(message)) this.#receiver.taskIds(message);
    else if (message.stream === '__heartbeat' && message.task === -1) this.#heartbeats += 1;
    else if (message.command === 'level') this.#receiver.level(message.level);
    else if (message.command === 'profile') this.#receiver.profile(message.seconds);
    else if (message.command === 'evict') this.#evicts = true;
    else if (message.command === 'values') this.#receiver.values(message);
    else if (Array.isArray(message.batch)) messages.push(new Batch(message));
    else if (Array.isArray(message.block)) messages.push(new Block(message));
    else messages.push(message);
  }
}

/**
 * Opens a descriptor as a stream. The event loop can read pipes, but not files and devices, which occur in tests only.
 * @param {number} fd
 * @returns {Readable}
 */
function readable(fd) {
  const stat = fs.fstatSync(fd);
  if (!stat.isFIFO() && !stat.isSocket()) return fs.createReadStream('', { fd });
  return new (require('node:net').Socket)({ fd, readable: true, writable: false });
}

module.exports = { Inbox };
