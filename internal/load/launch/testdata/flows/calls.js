const fs = require('node:fs');
const { bolt, spout, topology } = require('gstorm');

const nothing = () => {};

module.exports = topology('calls', (t) => {
  t.configure({ 'gstorm.time.field': 'at' });
  const flows = [];
  for (const line of fs.readFileSync(process.argv[2], 'utf8').trim().split('\n')) {
    const [op, on, names, number, other] = JSON.parse(line);
    const flow = flows[on];
    const [name, ...rest] = names;
    const special = {
      stream: () => t.stream(name, spout(rest, nothing)),
      to: () => flow.to(name, bolt(rest, nothing)),
      aggregates: () => flow.aggregate(Object.fromEntries(names.map((each) => [each, 'count()']))),
    };
    const args = {
      map: [names, nothing], flat_map: [names, nothing], each: [names, nothing], aggregate: [names, nothing],
      filter: [nothing], peek: [nothing], persistent_aggregate: [name, nothing],
      parallelism: [number], tumbling_window: [number], sliding_window: [number, 10], top: [number, { by: name }],
      merge: [flows[other]], state_query: [flows[other], name],
      join: [flows[other], { on: names, within: number || undefined, table: !number, left: number === 30 }],
    };
    flows.push(special[op]?.() ?? flow[op.replace(/_(.)/, (_, letter) => letter.toUpperCase())](...(args[op] ?? names)));
  }
});
