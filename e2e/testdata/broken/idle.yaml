# One of the files gets no more lines, and the watermark waits ten minutes for it.
name: idle
config: {gstorm.time.idle.secs: 600}
spouts:
  - id: shops
    builtin: json_lines
    options: {path: "shop-*.json", follow: true, fields: [at]}
    eventTime: {field: at}
bolts:
  - {id: per5s, builtin: window, options: {length: 5, fields: [{n: count()}]}}
streams:
  - {from: shops, to: per5s, grouping: {type: GLOBAL}}
