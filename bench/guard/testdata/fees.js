exports.fee = (cents) => Math.floor(cents / 50);
