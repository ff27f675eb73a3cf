// Package secrets hides passwords and similar values. Values that look like secrets are hidden before a configuration, arguments
// or a text are shown (Config, Arguments, Text). References in a configuration of the form $secret:NAME are replaced by their
// values only when a component is started (Store).
package secrets
