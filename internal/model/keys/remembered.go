package keys

// RememberedSeconds is the default of the option within of the built-in bolt dedupe.
const RememberedSeconds = 3600
