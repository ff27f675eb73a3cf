name: NAME
config: {gstorm.commit.secs: 0.2, db.password: "$secret:SECRET", gstorm.trace.rate: 1}
spouts:
  - {id: pay, builtin: generate, options: {fields: [{card: [CARD-0001]}, {note: ["the key is hunter2-SECRET"]}], rate: 5}}
  - {id: calls, builtin: drpc, options: {function: NAME_echo, fields: [text]}}
bolts:
  - {id: per_card, builtin: count, options: {by: card}}
  - {id: per_note, builtin: count, options: {by: note}}
  - {id: answer, builtin: return}
  - {id: queries, builtin: queries}
streams:
  - {from: pay, to: per_card, grouping: {type: FIELDS, args: [card]}}
  - {from: pay, to: per_note, grouping: {type: FIELDS, args: [note]}}
  - {from: pay, to: queries, grouping: {type: SHUFFLE}}
  - {from: calls, to: answer, grouping: {type: SHUFFLE}}
