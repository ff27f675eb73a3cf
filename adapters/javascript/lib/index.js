'use strict';

// The package gstorm, for require('gstorm') and import { ... } from 'gstorm'.

const { batchBolt } = require('./batch_bolt');
const { bolt } = require('./bolt');
const { builtin } = require('./builtin');
const { Decimal } = require('./types/decimal');
const { external } = require('./external');
const { listState, mapState, setState } = require('./stateful/states');
const { log } = require('./log');
const { reliableSpout } = require('./reliable_spout');
const { run, submit } = require('./run');
const { shell } = require('./shell');
const { spout } = require('./spout');
const { topology } = require('./topology');
const { windowBolt } = require('./window_bolt');
const { writer } = require('./writer');

// Node finds the names for import only if they are written as a list like this one.
module.exports = {
  Decimal, batchBolt, bolt, builtin, external, listState, log, mapState, reliableSpout, run, setState, shell, spout, submit,
  topology, windowBolt, writer,
};

/**
 * Makes the type checker compare the exports with index.d.ts.
 * @template {typeof import('./index')} T
 * @typedef {T} Declared
 */
/** @typedef {Declared<typeof module.exports>} Exports */
