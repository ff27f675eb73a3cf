'use strict';

/**
 * Where a tuple comes from. Under the classic protocol it is the whole message that brought the tuple.
 * @typedef {{ comp: string, stream?: string, task: number }} Source
 */

/** The tuples of one frame. Their ids are consecutive numbers. */
class Batch {
  /** @param {Source & { first: number, batch: unknown[][] }} message */
  constructor({ first, comp, stream, task, batch }) {
    /** The id of the first tuple. */
    this.first = first;
    /** The values of each tuple. */
    this.rows = batch;
    /**
     * Tuples refer to this object and not to the batch, so that a tuple that is kept does not keep the others in memory.
     * @type {Source}
     */
    this.source = { comp, stream, task };
  }
}

/** The rows of one frame that are answered in their order. */
class Block {
  /** @param {Source & { first: number, rows: number, block: unknown[] }} message */
  constructor({ first, comp, stream, task, rows, block }) {
    /** The id that the answers name. */
    this.first = first;
    /** The number of rows. */
    this.rows = rows;
    /** The values of all rows, width for each. */
    this.values = block;
    this.width = block.length / rows;
    /** @type {Source} */
    this.source = { comp, stream, task };
  }
}

module.exports = { Batch, Block };
