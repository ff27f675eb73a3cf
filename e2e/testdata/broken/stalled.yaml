# The clock of the producer stands still, so no window closes.
name: stalled
spouts:
  - id: meters
    builtin: generate
    options: {rate: 20, fields: [{at: [1700000003]}]}
    eventTime: {field: at}
bolts:
  - {id: per5s, builtin: window, options: {length: 5, fields: [{n: count()}]}}
streams:
  - {from: meters, to: per5s, grouping: {type: GLOBAL}}
