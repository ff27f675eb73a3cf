'use strict';

const fs = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { pathToFileURL } = require('node:url');
const { kindOf } = require('../boot/module_kind');
const nodeStorm = require('../compat/node_storm/installed');
const { Component } = require('../component');
const { ProblemsError } = require('../errors');
const position = require('../diagnostics/position');
const problem = require('../diagnostics/problem');
const { Topology, declared } = require('../topology');

/** @import { Options } from '../boot/options' */

/** @typedef {[name: string, topology: Topology]} NamedTopology */

/** A user's file: loads it and finds the topologies and components that it exports. */
class TopologyFile {
  #options;
  #installImport;
  /** @type {[name: string, value: unknown][]} */
  #exports = [];

  /**
   * @param {Pick<Options, 'file' | 'className'>} options
   * @param {(module?: string) => void} installImport makes import statements find this library; module: the URL of a
   * file that is known to be a module
   */
  constructor(options, installImport) {
    this.#options = options;
    this.#installImport = installImport;
  }

  get path() {
    return path.resolve(this.#options.file);
  }

  /** Loads the file. Rejects with a ProblemsError. */
  async load() {
    if (!fs.existsSync(this.path)) throw new ProblemsError([problem.error(`there is no file ${this.#options.file}`)]);
    try {
      this.#exports = entries(await this.#evaluate());
    } catch (error) {
      if (error instanceof ProblemsError) throw error;
      throw new ProblemsError([require('../diagnostics/load_problem').of(error, this.path)], error);
    }
  }

  /**
   * Returns the exported topologies with their names, in the order of their declaration. The default export has the topology's own name.
   * @returns {NamedTopology[]}
   */
  topologies() {
    /** @type {Map<Topology, string>} */
    const named = new Map();
    for (const [name, value] of this.#exports) {
      if (!(value instanceof Topology)) continue;
      if (name !== 'default' || !named.has(value)) named.set(value, name === 'default' ? value.name : name);
    }
    return declared.flatMap((topology) => {
      const name = named.get(topology);
      return name === undefined ? [] : [/** @type {NamedTopology} */ ([name, topology])];
    });
  }

  /** Returns the topology that the option className names, or else the default export, or else the last one. */
  chosen() {
    const all = this.topologies();
    const { className } = this.#options;
    if (className !== undefined) {
      const picked = all.findLast(([name, topology]) => name === className || topology.name === className);
      if (picked === undefined) throw this.#unknown(className, all);
      return picked;
    }
    const standard = this.#exports.find(([name]) => name === 'default')?.[1];
    return all.find(([, topology]) => topology === standard) ?? all.at(-1);
  }

  /**
   * Returns the component that is exported under a name, if there is one.
   * @param {string} name
   */
  component(name) {
    const value = this.#exports.find(([exported]) => exported === name)?.[1];
    return value instanceof Component ? value : undefined;
  }

  /**
   * Returns the function that is exported under a name.
   * @param {string} name
   */
  function(name) {
    const value = this.#exports.find(([exported]) => exported === name)?.[1];
    return typeof value === 'function' ? value : undefined;
  }

  /** Returns the error that the file exports no topology. */
  missing() {
    const last = declared.at(-1);
    if (last === undefined) {
      const hint = nodeStorm.hint() ?? "export default topology('name', t => { t.spout(...); t.bolt(...) })";
      return new ProblemsError([
        problem.error(`there is no topology in ${this.#options.file}`, { at: position.at(this.path, 1), hint }),
      ]);
    }
    const hint = 'export default topology(...), or module.exports = topology(...)';
    return new ProblemsError([
      problem.error(`the topology ${last.name} is declared, but not exported`, { at: last.at, hint }),
    ]);
  }

  /** Returns the error that the file can't be loaded completely. */
  stuck() {
    const message = 'the file waits, with await at its top level, for something that never comes';
    return new ProblemsError([problem.error(message, { at: position.at(this.path, 1) })]);
  }

  /**
   * @param {string} className
   * @param {NamedTopology[]} all
   */
  #unknown(className, all) {
    const hint = all.length > 0 ? `there is ${all.map(([name]) => name).join(', ')}` : undefined;
    return new ProblemsError([
      problem.error(`there is no topology ${className} in ${this.#options.file}`, {
        at: position.at(this.path, 1),
        hint,
      }),
    ]);
  }

  async #evaluate() {
    const kind = kindOf(this.path);
    const url = pathToFileURL(this.path).href;
    if (kind === 'commonjs') {
      if (fs.readFileSync(this.path, 'utf8').includes('import(')) this.#installImport();
      return createRequire(this.path)(this.path);
    }
    this.#installImport(kind === 'module' ? url : undefined);
    return import(url);
  }
}

/**
 * @param {unknown} exported
 * @returns {[name: string, value: unknown][]}
 */
function entries(exported) {
  if (exported instanceof Topology || exported instanceof Component) return [['default', exported]];
  return typeof exported === 'object' && exported !== null ? Object.entries(exported) : [];
}

module.exports = { TopologyFile };
