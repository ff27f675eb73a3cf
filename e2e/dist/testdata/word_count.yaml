# Counts equal lines with built-in components alone, because the image has no interpreter.
name: word_count
spouts:
  - {id: words, builtin: lines, options: {path: /job/words.txt}}
bolts:
  - {id: count, builtin: count, options: {by: line, every: 3600}}
  - {id: print, builtin: file, options: {path: "-"}}
streams:
  - {from: words, to: count, grouping: {type: FIELDS, args: [line]}}
  - {from: count, to: print, grouping: {type: GLOBAL}}
