'use strict';

const { builtin } = require('./builtin');
const configKeys = require('./describe/config_keys');
const { Definition } = require('./describe/definition');
const { DefinitionError } = require('./errors');
const { RULES_KEY, rulesOf } = require('./describe/error_rules');
const launch = require('./describe/launch');
const position = require('./diagnostics/position');
const { suggestion } = require('./diagnostics/spelling');
const { isThenable } = require('./runtime/thenable');

/** @import { Declarable } from './describe/definition' */
/** @import { ComponentOptions, Settings } from './index' */
/** @import { Steps } from './flows/flow_steps' */
/** @import { Place } from './diagnostics/position' */

/** @typedef {{ initialStatus?: 'active' | 'inactive' }} Options */

const OPTIONS = ['initialStatus'];

/**
 * All topologies of this process in the order of their declaration.
 * @type {Topology[]}
 */
const declared = [];

/** What the function given to topology() gets as t. */
class Builder {
  #topology;

  /** @param {Topology} topology */
  constructor(topology) {
    this.#topology = topology;
  }

  /** The value of gstorm's --env: 'local', 'cluster', or a name of the user's choice. */
  get env() {
    return launch.env();
  }

  /**
   * Adds a spout.
   * @param {string} id
   * @param {unknown} spout
   * @param {ComponentOptions} [options]
   */
  spout(id, spout, options) {
    return this.#declare('spout', id, spout, options);
  }

  /**
   * Adds a spout, and begins a flow with its tuples.
   * @param {string} id
   * @param {unknown} spout
   * @param {ComponentOptions} [options]
   */
  stream(id, spout, options) {
    return this.#begin({ op: 'stream', definition: this.spout(id, spout, options) }, []);
  }

  /**
   * Begins a table with the tuples of a new spout, or with those of a flow: table(id, spout, { key }) or table(flow, { key }).
   * @param {any} source
   * @param {any[]} rest
   */
  table(source, ...rest) {
    const declares = typeof source === 'string';
    const { key, ...options } = rest[declares ? 1 : 0] ?? {};
    if (key === undefined) throw new DefinitionError("t.table needs the fields that identify a row, as in { key: 'id' }");
    const flow = declares ? this.stream(source, rest[0], options) : source;
    return this.#begin({ op: 'table', names: [key].flat(), options: { declares } }, [flow]);
  }

  /**
   * Is sql that also reads flows by their names. Returns the flow of its last statement.
   * @param {string} text
   * @param {Record<string, any>} [names] flows and functions
   */
  sqlFlow(text, names = {}) {
    const { Flow } = require('./flow');
    const flows = Object.keys(names).filter((name) => names[name] instanceof Flow);
    const functions = Object.fromEntries(Object.entries(names).filter(([name]) => !flows.includes(name)));
    this.sql(text, functions);
    return this.#begin({ op: 'sql', options: { text, names: flows }, functions: Object.values(functions) }, flows.map((name) => names[name]));
  }

  /**
   * @param {import('./flows/flow_steps').Call} call
   * @param {import('./flow').Flow[]} from
   */
  #begin(call, from) {
    const steps = (this.#topology.steps ??= new (require('./flows/flow_steps').Steps)());
    return require('./flow').Flow.after({ steps, bolt: this.bolt.bind(this) }, call, from);
  }

  /**
   * Adds a function, and begins a flow with its calls.
   * @param {string} name
   * @param {(string | string[])[]} fields
   */
  drpc(name, ...fields) {
    const names = fields.length > 0 ? fields.flat() : ['args'];
    return this.stream(name, builtin('drpc', { function: name, fields: names }), { outputs: names });
  }

  /**
   * Adds a bolt. The methods of the result add its inputs: t.bolt('count', count).fields('split', 'word').
   * @param {string} id
   * @param {unknown} bolt
   * @param {ComponentOptions} [options]
   */
  bolt(id, bolt, options) {
    return this.#declare('bolt', id, bolt, options);
  }

  /**
   * Adds a query over the streams of the topology: t.query('SELECT user FROM logins WHERE ok = false INTO alerts'). Bolts subscribe to its
   * results by the name behind INTO. docs/reference/sql-dialect.md explains its dialect.
   * @param {string} text
   */
  query(text) {
    if (typeof text !== 'string') throw new DefinitionError(`t.query takes a text, not ${typeof text}`);
    this.#topology.queries.push({ text, at: position.ofCaller() });
    return this;
  }

  /**
   * Adds standard SQL. It reads the topology's streams as tables, and can call the functions that are passed by name. Bolts subscribe to a
   * result by the name after INSERT INTO. See docs/guides/sql.md.
   * @param {string} text
   * @param {Record<string, Function>} [functions]
   */
  sql(text, functions = {}) {
    if (typeof text !== 'string') throw new DefinitionError(`t.sql takes a text, not ${typeof text}`);
    for (const [name, given] of Object.entries(functions)) {
      if (typeof given !== 'function' || (this.#topology.functions.get(name) ?? given) !== given)
        throw new DefinitionError(`${name} has to be a function, and the same one in all calls of t.sql`);
      this.#topology.functions.set(name, given);
    }
    this.#topology.scripts.push({ text, functions: Object.keys(functions), at: position.ofCaller() });
    return this;
  }

  /**
   * Sets configuration values of the topology: { maxSpoutPending: 1000, 'topology.debug': true, 'my.key': 1 }.
   * @param {Settings} settings
   */
  configure(settings) {
    Object.assign(this.#topology.config, configKeys.expand(settings));
    return this;
  }

  /**
   * Declares errors that mean an outage. Their tuples are retried without a limit, whatever gstorm.retry.max is.
   * @param {unknown[]} classes
   */
  retryOn(...classes) {
    return this.configure({ [RULES_KEY]: rulesOf('retryOn', classes, this.#topology.config[RULES_KEY]) });
  }

  /**
   * Declares errors whose tuples become dead letters at once.
   * @param {unknown[]} classes
   */
  deadLetterOn(...classes) {
    return this.configure({ [RULES_KEY]: rulesOf('deadLetterOn', classes, this.#topology.config[RULES_KEY]) });
  }

  /**
   * @param {'spout' | 'bolt'} kind
   * @param {string} id
   * @param {unknown} component
   * @param {ComponentOptions | undefined} options
   */
  #declare(kind, id, component, options) {
    if (!isDeclarable(component)) {
      throw new DefinitionError(
        `t.${kind}('${id}', ...) takes what ${kind}() returns, external(), builtin() or shell(), not ${typeof component}`,
      );
    }
    if (component.kind !== undefined && component.kind !== kind) {
      throw new DefinitionError(`${id} is a ${component.kind}, it is declared with t.${kind}`);
    }
    const definition = new Definition(kind, id, component, options, position.ofCaller());
    this.#topology.components.push(definition);
    return definition;
  }
}

/**
 * @param {any} component
 * @returns {component is Declarable}
 */
function isDeclarable(component) {
  return component?.implementation !== undefined;
}

/** A topology's name, components and configuration. */
class Topology {
  /**
   * @param {string} name
   * @param {Options} options
   * @param {Place | undefined} at where it is declared
   */
  constructor(name, options, at) {
    this.name = name;
    /** @type {Definition[]} */
    this.components = [];
    /**
     * The steps of its flows, if it has any.
     * @type {Steps | undefined}
     */
    this.steps = undefined;
    /** @type {{ text: string, at?: Place }[]} */
    this.queries = [];
    /** @type {{ text: string, functions: string[], at?: Place }[]} */
    this.scripts = [];
    /**
     * What its scripts can call.
     * @type {Map<string, Function>}
     */
    this.functions = new Map();
    /** @type {Record<string, unknown>} */
    this.config = {};
    this.at = at;
    this.initialStatus = options.initialStatus ?? 'active';
  }

  /** The status to start with. `gstorm run` always starts a topology active. */
  get status() {
    return launch.env() === 'local' ? 'active' : this.initialStatus;
  }
}

/**
 * Declares a topology. Throws a DefinitionError.
 * @param {string} name
 * @param {(t: Builder) => unknown} build adds the components; it must not be async
 * @param {Options} [options] initialStatus 'inactive': in a cluster, the spouts wait until the topology is activated
 */
function topology(name, build, options = {}) {
  if (typeof name !== 'string' || typeof build !== 'function') {
    throw new DefinitionError("topology takes a name and a function: topology('word-count', t => { ... })");
  }
  const unknown = Object.keys(options).find((option) => !OPTIONS.includes(option));
  if (unknown !== undefined)
    throw new DefinitionError(`unknown option ${unknown} of ${name}${suggestion(unknown, OPTIONS)}`);
  const made = new Topology(name, options, position.ofCaller());
  const result = build(new Builder(made));
  if (isThenable(result))
    throw new DefinitionError(`the function of topology ${name} is async; await before it instead`);
  declared.push(made);
  return made;
}

module.exports = { Topology, topology, declared };
