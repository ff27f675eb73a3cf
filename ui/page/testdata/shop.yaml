name: shop-cards
config: {gstorm.commit.secs: 0.2}
spouts:
  - {id: pay, builtin: generate, options: {fields: [{card: ["https://example.org//a", "<b>CARD</b>"]}], rate: 20}}
  - {id: calls, builtin: drpc, options: {function: echo, fields: [text]}}
bolts:
  - {id: per_card, builtin: count, options: {by: card}}
  - {id: answer, builtin: return}
  - {id: queries, builtin: queries}
streams:
  - {from: pay, to: per_card, grouping: {type: FIELDS, args: [card]}}
  - {from: pay, to: queries, grouping: {type: SHUFFLE}}
  - {from: calls, to: answer, grouping: {type: SHUFFLE}}
