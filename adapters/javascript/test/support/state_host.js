'use strict';

const { Folder } = require('./folder');
const { Host } = require('./host');

/** A host that keeps state and positions. It answers the task's questions for values, and keeps what the task changes. */
class StateHost extends Host {
  /** The values by key, as a JSON text, and state. */
  values = {};
  /** The keys of each question. */
  asked = [];
  /** The messages of all errors, without their places. */
  errors = [];
  /** Whether its answers say that there are no values at all. */
  reportsEmpty = false;
  #first = 1;

  /**
   * Starts the component b of a source. grouping: the fields by which it is subscribed. features: what the host offers. values: what it
   * has from an earlier process.
   */
  static async start(t, source, { grouping = ['word'], features = ['batch', 'state'], values = {}, ...options } = {}) {
    const folder = new Folder(t);
    const host = new StateHost();
    host.values = structuredClone(values);
    return host.begin(t, folder, folder.write('topology.mjs', source), 'b', {
      inputs: { source: ['word', 'n'] },
      outputs: { default: ['x'] },
      groupings: { source: { default: { type: 'FIELDS', fields: grouping } } },
      offer: { v: 1, features },
      ...options,
    });
  }

  /** Sends tuples as one frame, and resolves to the batches up to the last answer. */
  handle(...batch) {
    return this.#send({ comp: 'source', stream: 'default', task: 1, batch });
  }

  /** Calls the bolt for timers, given as names and keys, and resolves to the batches up to the last answer. */
  call(...batch) {
    return this.#send({ comp: '__system', stream: '__timer', task: -1, batch });
  }

  async #send({ batch, ...source }) {
    const end = this.#first + batch.length;
    this.write({ first: this.#first, ...source, batch });
    this.#first = end;
    const answered = new Set();
    return this.until(({ acks = [], fails = [] }) => {
      for (const id of [...acks, ...fails]) answered.add(id);
      return answered.size === batch.length;
    });
  }

  /** Asks a spout for tuples, and resolves to the batches before its answer. */
  async ask(n) {
    this.write({ command: 'next', id: '', n });
    const batches = await this.until(({ sync, command }) => sync || command === 'sync');
    return batches.filter(({ emits }) => emits).map(({ sync: _, ...batch }) => batch);
  }

  /** Sends a command to a spout and resolves to the messages before its answer. */
  command(command, id = '', more = {}) {
    this.write({ command, id, ...more });
    return this.until((message) => message.sync || message.command === 'sync');
  }

  /** Reads batches until isLast(batch) is true, and resolves to them in short form: see brief. */
  async until(isLast) {
    const batches = [];
    for (;;) {
      const message = await this.read();
      if (message.command === 'get') this.#answer(message.keys);
      if (message.command === 'error') this.errors.push(message.msg.replace(/^topology.mjs:\d+: /, ''));
      const batch = message.command === 'batch' ? brief(message) : message;
      if (message.command === 'batch') batches.push(batch);
      for (const [state, key, value] of message.puts ?? []) (this.values[JSON.stringify(key)] ??= {})[state] = value;
      if (isLast(batch)) return batches;
    }
  }

  #answer(keys) {
    this.asked.push(keys);
    const empty = this.reportsEmpty && Object.keys(this.values).length === 0;
    this.write({ command: 'values', empty, values: keys.map((key) => this.values[JSON.stringify(key)] ?? {}) });
  }
}

/** A batch without its command, with ids instead of ranges, and [head, values] for each emit. */
function brief({ command: _, emits, acks, ...others }) {
  const rows = emits?.flatMap(({ tuples }) => tuples.flatMap(([head, ...all]) => all.map((values) => [head, values])));
  const ids = acks?.flatMap((id) => (Array.isArray(id) ? Array.from({ length: id[1] - id[0] + 1 }, (__, i) => id[0] + i) : [id]));
  return { ...(rows && { emits: rows }), ...others, ...(ids && { acks: ids }) };
}

module.exports = { StateHost };
