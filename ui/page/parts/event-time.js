// How far event time is at the components that are told it, such as windows, and what it waits for.
import { section } from '../dom.js';
import { age, moment, name as shown } from '../format.js';
import { componentLink } from '../links.js';
import { table } from './table.js';

const reached = (time) => time.ended ? 'ended' : moment(time.reached)?.toISOString().replace('T', ' ').replace(/\..*/, ' UTC') ?? '–';

// eventTime makes the section. update(components) takes the components' documents, and hides the section if none of them is told the time.
export function eventTime(topology) {
  const rows = table({ label: 'Watermarks', key: (c) => c.id, columns: [
    { title: 'Component', name: true, link: (c) => componentLink(topology, c.id), value: (c) => shown(c.id) },
    { title: 'Watermark', short: true, value: (c) => reached(c.time), hint: 'no older tuples are expected' },
    { title: 'Behind', number: true, value: (c) => c.time.reached ? age(c.time.behind_seconds) : '–', level: (c) => c.time.stuck ? 'warn' : null, hint: 'distance of the watermark from the clock' },
    { title: 'Why', name: true, wide: true, value: (c) => shown(`it ${c.time.reason}`, 500) },
  ] });
  const element = section('Watermarks', rows.element);
  return {
    element,
    update(components) {
      const told = components.filter((c) => c.time);
      element.hidden = told.length === 0;
      rows.update(told);
    },
  };
}
