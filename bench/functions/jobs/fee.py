def with_fee(cents):
    return cents + 1
