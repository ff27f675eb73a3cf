'use strict';

/** @import { Emit, EmitOptions } from '../index' */

/**
 * Makes the function emit(values, options) that handlers get, with emit.to(stream) and emit.direct(task), which return
 * the same function for another stream or task.
 * @template {EmitOptions} Options
 * @param {(values: any, options?: Options) => unknown} write
 * @param {EmitOptions} [preset]
 * @returns {Emit<Options>}
 */
function emitter(write, preset) {
  const emit = /** @type {Emit<Options>} */ (
    preset === undefined ? write : (values, /** @type {Options} */ options) => write(values, { ...preset, ...options })
  );
  emit.to = (stream) => emitter(write, { ...preset, stream });
  emit.direct = (task) => emitter(write, { ...preset, task });
  return emit;
}

module.exports = { emitter };
