ActiveRecord::Schema.define(version: 0) do
  create_table "orders", force: true do |t|
    t.text "leaked"
    t.boolean "dropped", default: false, null: false
  end
end
