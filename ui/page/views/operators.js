// The inside of a query or of the steps of a flow: its text, and each operator with its figures and its last rows.
import { h, put, section, text } from '../dom.js';
import { clean, count, name as shown, percent, rate } from '../format.js';
import { table } from '../parts/table.js';

/** @typedef {{fields?: string[], rows?: string[][], code?: string}} Sample */
/** @typedef {{about: string, in: number, out: number, inputs?: number[], null?: string[], sample?: Sample, place: number}} Operator */

/** Strings and quoted names come first, so that a keyword in one stays where it is. */
const clause = /'[^']*'|"[^"]*"|`[^`]*`|[()]| (?=(?:SELECT|FROM|WHERE|GROUP BY|HAVING|QUALIFY|ORDER BY|UNION|(?:(?:LEFT|RIGHT|FULL|INNER|CROSS) )?(?:OUTER )?JOIN) )(?<!(?:LEFT|RIGHT|FULL|INNER|CROSS|OUTER|ASOF|DISTINCT) )/gi;

/**
 * Begins each clause of the outer query on a line. A plan keeps its statements without their line breaks.
 * @param {string} statement
 * @returns {string}
 */
function inLines(statement) {
  let depth = 0;
  return `${statement.replace(clause, (found) => {
    depth += { '(': 1, ')': -1 }[found] ?? 0;
    return found === ' ' && depth === 0 ? '\n' : found;
  })};`;
}

/** @type {(o: Operator) => string | null} */
const level = (o) => o.in > 0 && o.out === 0 ? 'warn' : null;

/**
 * Makes the section. Its update takes the document of a component.
 * @returns {{element: HTMLElement, update: (component: {operators?: Operator[], query?: string[]}) => void}}
 */
export function operators() {
  const query = h('pre', { class: 'query-text' });
  const caption = h('h3');
  const sample = h('div');
  /** @type {Operator[]} */
  let list = [];
  let chosen = -1;
  let drawn = '';
  const choose = (/** @type {Operator} */ o) => {
    chosen = o.place;
    showSample();
  };
  const figures = table({ label: 'Operators', key: (o) => o.place, level, columns: [
    { title: '#', short: true, value: (o) => o.place + 1 },
    { title: 'Operator', name: true, wide: true, value: (o) => shown(o.about, 300) },
    { title: 'Reads', hint: 'the operators whose rows it gets', value: (o) => o.inputs?.map((input) => input + 1).join(', ') ?? 'input' },
    { title: 'Rows in', number: true, hint: 'since the start of its tasks', value: (o) => count(o.in) },
    { title: 'Rows out', number: true, hint: 'an update is two rows: a retraction and the new one', value: (o) => count(o.out), level },
    { title: 'In/s', number: true, value: (o) => rate(o.in_rate) },
    { title: 'Out/s', number: true, value: (o) => rate(o.out_rate) },
    { title: 'Time', number: true, hint: 'its share of the time of these operators', bar: (o) => o.share, value: (o) => percent(o.share) },
    { title: 'State', number: true, hint: 'entries', value: (o) => o.state_entries ? count(o.state_entries) : '–' },
    { title: 'Corrections', number: true, hint: 'results of closed windows that late rows have replaced',
      value: (o) => o.corrections ? count(o.corrections) : '–' },
    { title: 'Always null', name: true, value: (o) => shown(o.null?.join(', ') || '–', 60) },
    { title: 'Last rows', value: (o) => o.sample?.rows?.length ? 'Show' : '', act: choose },
  ] });
  const element = section('Operators', query, figures.element, caption, sample);
  element.classList.add('operators');

  function showSample() {
    const end = list.findIndex(level);
    const o = list[chosen] ?? list.slice(0, end < 0 ? undefined : end).findLast((one) => one.sample?.rows?.length);
    const { fields = [], rows = [] } = o?.sample ?? {};
    const now = JSON.stringify([o?.place, fields, rows]);
    if (now === drawn) return;
    drawn = now;
    caption.hidden = rows.length === 0;
    sample.hidden = rows.length === 0;
    text(caption, o ? `A sample of the last rows of ${o.place + 1}, ${shown(o.about, 80)}` : '');
    put(sample, h('div', { class: 'scroll', tabindex: '0', role: 'group', 'aria-label': 'Last rows' }, h('table', null,
      h('thead', null, h('tr', null, fields.map((field) => h('th', { scope: 'col' }, h('bdi', null, shown(field, 40)))))),
      h('tbody', null, rows.map((row) => h('tr', null, (row ?? []).map((value) => h('td', null, h('bdi', null, clean(value, 120))))))))));
  }

  return {
    element,
    update(c) {
      list = (c.operators ?? []).map((o, place) => ({ ...o, place }));
      const code = c.query?.map(inLines).join('\n\n') ?? [...new Set(list.map((o) => o.sample?.code).filter(Boolean))].join('\n');
      element.hidden = list.length === 0 && code === '';
      query.hidden = code === '';
      text(query, clean(code, 50000));
      figures.update(list);
      showSample();
    },
  };
}
