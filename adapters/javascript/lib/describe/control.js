'use strict';

const fs = require('node:fs');
const { GstormError } = require('../errors');

/** The connection between the describing process and gstorm. Both sides write JSON objects, one on each line. */
class Control {
  #input;
  #output;
  #lastId = 0;
  /** @type {Map<number, { resolve: (answer?: string) => void, reject: (error: Error) => void }>} */
  #calls = new Map();
  #onSubmitted = () => {};
  /** @type {import('node:net').Socket | undefined} */
  #socket;

  /**
   * @param {number | undefined} input undefined if gstorm only wants the description
   * @param {number} output
   */
  constructor(input, output) {
    this.#input = input;
    this.#output = output;
  }

  /** Whether gstorm will tell when the topology is submitted, and takes calls then. */
  get isLasting() {
    return this.#input !== undefined;
  }

  /** @param {object} message */
  send(message) {
    fs.writeSync(this.#output, `${JSON.stringify(message)}\n`);
  }

  /** Resolves when gstorm has submitted the topology. After that, the connection keeps the process alive only during calls. */
  async submitted() {
    const { Socket } = require('node:net');
    const socket = new Socket({ fd: this.#input, readable: true, writable: false });
    this.#socket = socket;
    const lines = require('node:readline').createInterface({ input: socket });
    lines.on('line', (line) => this.#take(JSON.parse(line)));
    lines.on('close', () => process.exit(0)); // gstorm has ended
    await /** @type {Promise<void>} */ (
      new Promise((resolve) => {
        this.#onSubmitted = resolve;
      })
    );
    socket.unref();
  }

  /**
   * Sends a command to gstorm and resolves when it is done, to the answer if there is one. Rejects with gstorm's error message.
   * @param {string} name
   * @param {object} [parameters]
   * @returns {Promise<any>}
   */
  async call(name, parameters) {
    const id = ++this.#lastId;
    this.send({ call: name, id, ...parameters });
    this.#socket?.ref();
    try {
      return await new Promise((resolve, reject) => this.#calls.set(id, { resolve, reject }));
    } finally {
      if (this.#calls.size === 0) this.#socket?.unref();
    }
  }

  /** @param {{ event?: string, reply: number, error?: string, answer?: string }} message */
  #take(message) {
    if (message.event !== undefined) return this.#onSubmitted();
    const call = this.#calls.get(message.reply);
    this.#calls.delete(message.reply);
    return message.error ? call?.reject(new GstormError(message.error)) : call?.resolve(message.answer);
  }
}

module.exports = { Control };
