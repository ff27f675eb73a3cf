name: $NAME_copy
spouts:
  - {id: changes, builtin: postgres_changes, options: {url: "$SOURCE", tables: [items], start: first, metadata: [operation, old, unchanged, table]}}
bolts:
  - {id: all, builtin: postgres, options: {url: "$TARGET", table: "{table}", changes: true, migrate: true}}
streams:
  - {from: changes, to: all, grouping: {type: GLOBAL}}
