'use strict';

const { Writable } = require('node:stream');
const { StringDecoder } = require('node:string_decoder');
const { LEVELS } = require('../log');

/** @import { Session } from '../protocol/session' */

/**
 * Replaces process.stdout and process.stderr by streams whose lines go to the log. This is for hosts that don't read them elsewhere.
 * Storm reads a component's stderr only now and then, so a component that prints much there would wait for ever. What other programs and
 * crashes of Node write to stderr stays there.
 * @param {Session} session
 */
function logPrints(session) {
  for (const name of ['stdout', 'stderr']) {
    const stream = new LineStream((line) => session.log(LEVELS.info, line));
    Object.defineProperty(process, name, { configurable: true, value: stream });
    process.on('exit', () => stream.finish());
  }
}

/** Splits what is written to it into lines, at once. */
class LineStream extends Writable {
  #decoder = new StringDecoder();
  #rest = '';
  #onLine;

  /** @param {(line: string) => void} onLine */
  constructor(onLine) {
    super({ decodeStrings: true });
    this.#onLine = onLine;
  }

  /**
   * @param {Buffer} chunk
   * @param {string} _encoding
   * @param {() => void} done
   */
  _write(chunk, _encoding, done) {
    const lines = (this.#rest + this.#decoder.write(chunk)).split('\n');
    this.#rest = /** @type {string} */ (lines.pop());
    lines.forEach((line) => this.#onLine(line));
    done();
  }

  /** Passes on the last line, if it has no end. */
  finish() {
    if (this.#rest !== '') this.#onLine(this.#rest);
    this.#rest = '';
  }
}

module.exports = { logPrints };
