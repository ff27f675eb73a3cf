development: &all
  url: <%= ENV["SHOP_DATABASE"] %>
  pool: 8
test: *all
production: *all
