'use strict';

const { Definition } = require('../../describe/definition');
const { DefinitionError } = require('../../errors');
const position = require('../../diagnostics/position');

/** @import { Names } from '../../describe/definition' */
/** @import { NodeStormComponent } from './component' */

/** node-storm's topologybuilder(). */
function topologyBuilder() {
  /** @type {Definition[]} */
  const definitions = [];
  /**
   * @param {'spout' | 'bolt'} kind
   * @param {string} id
   * @param {NodeStormComponent} component
   * @param {number} [parallelism]
   */
  const declare = (kind, id, component, parallelism) => {
    if (definitions.some((definition) => definition.id === String(id))) {
      throw new DefinitionError(`${kind === 'spout' ? 'Spout' : 'Bolt'} has already been declared for id ${id}`);
    }
    const options = { parallelism: parallelism ?? undefined };
    const definition = new Definition(kind, id, component, options, position.ofCaller());
    definitions.push(definition);
    return definition;
  };
  return {
    /** @type {(id: string, bolt: NodeStormComponent, parallelism?: number) => ReturnType<typeof inputDeclarer>} */
    setBolt: (id, bolt, parallelism) => inputDeclarer(declare('bolt', id, bolt, parallelism)),
    /** @type {(id: string, spout: NodeStormComponent, parallelism?: number) => void} */
    setSpout: (id, spout, parallelism) => void declare('spout', id, spout, parallelism),
    createTopology: () => ({ definitions }),
  };
}

/**
 * Returns an object whose methods add inputs. Each returns the object again.
 * @param {Definition} definition
 */
function inputDeclarer(definition) {
  /** @param {'all' | 'direct' | 'global' | 'localOrShuffle' | 'none' | 'shuffle'} grouping */
  const declares =
    (grouping) =>
    (/** @type {string} */ from, /** @type {string | undefined} */ stream) => {
      definition[grouping](from, stream);
      return declarer;
    };
  const declarer = {
    /** @type {(from: string, fields: Names, stream?: string) => object} */
    fieldsGrouping: (from, fields, stream) => {
      definition.fields(from, fields, stream);
      return declarer;
    },
    allGrouping: declares('all'),
    directGrouping: declares('direct'),
    globalGrouping: declares('global'),
    localOrShuffleGrouping: declares('localOrShuffle'),
    noneGrouping: declares('none'),
    shuffleGrouping: declares('shuffle'),
  };
  return declarer;
}

module.exports = { topologyBuilder };
