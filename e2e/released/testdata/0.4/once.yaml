name: once
spouts:
  - {id: orders, builtin: json_lines, options: {path: orders.json, fields: [id, at, user]}, eventTime: {field: at}}
bolts:
  - {id: first, builtin: once, options: {by: user, within: 3600}, parallelism: 2}
  - {id: save, builtin: file, options: {path: stored/once/out.json}}
streams:
  - {from: orders, to: first, grouping: {type: FIELDS, args: [user]}}
  - {from: first, to: save, grouping: {type: SHUFFLE}}
