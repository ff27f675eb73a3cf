'use strict';

const debuggerStatements = require('../diagnostics/debugger_statements');
const { decimals } = require('../types/schema');
const problem = require('../diagnostics/problem');
const position = require('../diagnostics/position');
const wire = require('../protocol/wire_values');

/** @import { Options } from '../boot/options' */
/** @import { Topology } from '../topology' */

const VERSION = 1;

/**
 * Returns the topology description, which has the same form for every language.
 * @param {Topology} topology
 * @param {Pick<Options, 'file' | 'name'>} options name: overrides the topology's own
 * @param {object} facts
 * @param {string} facts.className the name that selects this topology
 * @param {string[]} facts.classes the names of all topologies in the file
 * @param {boolean} facts.driver whether the file has code to run after the submission
 */
function ofTopology(topology, options, { className, classes, driver }) {
  const files = [options.file, ...topology.components.flatMap(({ component }) => component.at?.file ?? [])];
  return {
    gstorm: VERSION,
    name: options.name ?? topology.name,
    language: 'javascript',
    file: position.relative(options.file),
    class: className,
    classes,
    status: topology.status,
    driver,
    config: JSON.parse(wire.dumpOne(topology.config, 'the config')),
    components: topology.components.map((definition) => definition.toJSON()),
    steps: topology.steps,
    queries: topology.queries.length > 0 ? topology.queries : undefined,
    sql: topology.scripts.length > 0 ? topology.scripts : undefined,
    problems: [
      ...new Set(topology.components.flatMap(({ component }) => component.warnings ?? [])),
      ...debuggerStatements.warnings(files),
      ...decimalWarnings(),
    ],
  };
}

/** Returns a warning of the first field that arrives as a string because a text has declared it as a decimal. */
function decimalWarnings() {
  return [...decimals.texts].slice(0, 1).map(([field, at]) =>
    problem.warning(`the decimal ${field} arrives as a string, for which '9.50' > '100.00': declare it as Decimal or Decimal.type(10, 2)`, at),
  );
}

/**
 * Returns the description of single components without a topology.
 * @param {ReturnType<typeof import('./file_components').select>} selected
 * @param {Pick<Options, 'file'>} options
 */
function ofComponents({ definitions, steps }, options) {
  const components = definitions.map((definition) => ({ ...definition.toJSON(), inputs: [] }));
  return {
    gstorm: VERSION,
    name: '',
    language: 'javascript',
    file: position.relative(options.file),
    components,
    steps,
    problems: [],
  };
}

module.exports = { ofTopology, ofComponents };
