'use strict';

const { Definition } = require('./definition');
const { ProblemsError } = require('../errors');
const position = require('../diagnostics/position');
const problem = require('../diagnostics/problem');

/** @import { Topology } from '../topology' */
/** @import { TopologyFile } from './topology_file' */

/**
 * Returns a component of a loaded file: the one with this id in the topology, or a spout or bolt that is exported under this name. Throws a
 * ProblemsError if there is none.
 * @param {string} name
 * @param {TopologyFile} file
 * @param {Topology} [topology]
 */
function find(name, file, topology) {
  const definition = topology?.components.find(({ id }) => id === name);
  if (definition) return definition;
  if (name.endsWith('()')) return ofFunction(name, file, topology);
  const component = file.component(name);
  if (component) return new Definition(component.kind, name, component, {}, undefined);
  const ids = topology?.components.map(({ id }) => id) ?? [];
  const known = ids.length > 0 ? `one of ${ids.join(', ')}, or ` : '';
  throw new ProblemsError([
    problem.error(`${position.relative(file.path)} has no component ${name}`, {
      at: position.at(file.path, 1),
      hint: `a component is ${known}an exported spout() or bolt()`,
    }),
  ]);
}

/**
 * Returns the bolt that answers the calls of a function from SQL; see spec/sql.md. Throws a ProblemsError if there is no such function.
 * @param {string} id
 * @param {TopologyFile} file
 * @param {Topology} [topology]
 */
function ofFunction(id, file, topology) {
  const name = id.slice(id.lastIndexOf('.') + 1, -2);
  const called = topology?.functions.get(name) ?? file.function(name);
  if (!called) {
    const message = `${position.relative(file.path)} exports no function ${name}`;
    throw new ProblemsError([problem.error(message, { at: position.at(file.path, 1) })]);
  }
  const made = require('../flows/function_bolt').functionBolt(called);
  return new Definition('bolt', id, made, {}, undefined);
}

/**
 * Returns the components with these names. Only gstorm knows the ids of steps, which have a dot unless the step is named. If a name can
 * be one, the result has all components of the topology, and its steps.
 * @param {string[]} names
 * @param {TopologyFile} file
 * @param {Topology} [topology]
 */
function select(names, file, topology) {
  const ofSteps = names.filter((name) => name.includes('.') || topology?.steps?.hasName(name));
  const steps = ofSteps.length > 0 ? topology?.steps : undefined;
  if (topology && steps)
    names = [...new Set([...topology.components.map(({ id }) => id), ...names.filter((name) => !ofSteps.includes(name))])];
  return { definitions: names.map((name) => find(name, file, topology)), steps };
}

/**
 * Returns a bolt of a flow. Throws a ProblemsError if the file no longer has it.
 * @param {string} name
 * @param {string} plan the JSON text by which gstorm names its steps
 * @param {TopologyFile} file
 * @param {Topology} [topology]
 */
function ofFlow(name, plan, file, topology) {
  const { last, steps, arguments: fields, results, untyped = {} } = JSON.parse(plan);
  const step = topology?.steps?.find(last);
  if (step && fields) {
    return new Definition('bolt', name, require('../flows/function_bolt').stepsFunction(step, steps, fields, results, untyped), {}, step.at);
  }
  if (step) return new Definition('bolt', name, require('../flows/flow_bolt').boltOf(step, steps), {}, step.at);
  const had = `${position.relative(file.path)} has no step ${name} now, but had it when it was described`;
  throw new ProblemsError([
    problem.error(`${had}: every task loads the file again, and the flows have to be the same each time`, {
      at: position.at(file.path, 1),
      hint: 'do not let them depend on the time, chance, or what only one machine has',
    }),
  ]);
}

module.exports = { find, ofFlow, select };
