def with_fee(cents)
  cents + 1
end
