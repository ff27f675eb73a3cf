'use strict';

const { StringDecoder } = require('node:string_decoder');

const TERMINATOR = '\nend\n';

/** Splits the input from the host into frames. */
class Frames {
  #decoder = new StringDecoder('utf8');
  /** @type {string[]} */
  #parts = []; // of the incomplete frame; a list, so that a large frame is not copied with every chunk
  #tail = ''; // the last characters of the parts, which may contain the beginning of a terminator

  /**
   * Returns the texts of the frames that the chunk completes.
   * @param {Buffer} chunk
   */
  push(chunk) {
    let text = this.#decoder.write(chunk);
    if (text.includes('\r')) text = text.replaceAll('\r\n', '\n');
    if (!(this.#tail + text).includes(TERMINATOR)) {
      this.#parts.push(text);
      this.#tail = (this.#tail + text).slice(1 - TERMINATOR.length);
      return [];
    }
    const frames = (this.#parts.join('') + text).split(TERMINATOR);
    const rest = /** @type {string} */ (frames.pop());
    this.#parts = rest === '' ? [] : [rest];
    this.#tail = rest.slice(1 - TERMINATOR.length);
    return frames;
  }
}

module.exports = { Frames };
