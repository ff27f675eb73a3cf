// Builds the flow of plan.json; see tables_test.go.
import { readFileSync } from 'node:fs';
import { builtin, topology } from 'gstorm';

const folder = process.argv[2];
const plan = JSON.parse(readFileSync(`${folder}/plan.json`, 'utf8'));
const fields = ['id', 'g', 'v'];

export default topology('job', (t) => {
  const types = { id: 'BIGINT', g: 'BIGINT', v: 'BIGINT' };
  const [a, b] = ['a', 'b'].map((id) => t.table(id, builtin('json_lines', { path: `${folder}/${id}.json`, envelope: 'debezium', types }), { key: 'id' }));
  const joined = (rows, step) =>
    rows
      .join(b.map(['key', 'group', 'value'], (r) => [r.id, r.g, r.v]), { on: { g: 'key' }, left: step === 'left', outer: step === 'outer' })
      .map(fields, (r) => [r.id, r.group, r.v + r.value]);
  const steps = {
    filter: (rows) => rows.filter((r) => r.v % 3 !== 0),
    map: (rows) => rows.each('w', async (r) => (r.v === null ? null : 2 * r.v + 1)).map(fields, (r) => [r.id, r.g, r.w]),
    flat_map: (rows) => rows.flatMap(fields, (r) => Array.from({ length: r.v % 3 }, (_, i) => [r.id, r.g, r.v + i])),
    peek: (rows) => rows.peek(() => console.log('called')),
    merge: (rows) => rows.merge(b),
    aggregate: (rows) => rows.groupBy('g').aggregate({ id: 'min(id)', v: 'sum(v)' }).parallelism(plan.tasks),
    top: (rows) => rows.groupBy('g').top(2, { by: 'id' }).project(fields),
    sql: (rows) => t.sqlFlow('SELECT id, g, v + 1 AS v FROM r', { r: rows }),
  };
  const flow = plan.steps.reduce((rows, step) => (steps[step] ?? joined)(rows, step), a);
  const last = plan.changes ? flow.changes({ initial: true }) : flow.groupBy('g').aggregate({ id: 'count(*)', v: 'sum(v)' });
  if (plan.name) last.name(plan.name);
  last.to('file', builtin('file', { path: `${folder}/out.json`, ...(!plan.changes && { replace: true }) }));
});
