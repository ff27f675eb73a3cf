package gstorm

import (
	"fmt"
	"maps"
	"slices"
)

// The options of a state in the setting States that are about its versions.
const (
	versionOption = "version" // an integer; absent: 1
	migrateOption = "migrate" // a list of the versions N for which the bolt has a function from N to N+1
)

// StateVersion returns the version with which a component declares a state; 1 if it declares none.
func (c *Component) StateVersion(state string) int {
	version, _, _ := c.stateDeclaration(state).Int(versionOption) // Validate has checked it
	return max(version, 1)
}

// CheckStateVersion returns nil if the component can read the values of one of its states that were stored with a version: it declares that version,
// or a later one and all migrations that lead to it. Otherwise the error is for the user, and names the component, the state and the fix.
// A state without stored values needs no migrations, so callers do not ask about it.
func (c *Component) CheckStateVersion(state string, stored int) error {
	declared := c.StateVersion(state)
	if stored > declared {
		return fmt.Errorf("bolt %q: the state %q is stored with version %d, but declared with version %d, and a migration can't be undone: "+
			"run the code that has version %[3]d, or start from a savepoint that was taken before the migration", c.ID, state, stored, declared)
	}
	has, _ := migratedVersions(c.stateDeclaration(state))
	for from := stored; from < declared; from++ {
		if !has[from] {
			return fmt.Errorf("bolt %q: the state %q is stored with version %d and declared with version %d, but has no migration from version %d: "+
				"add a function that converts a value of version %[5]d to version %d", c.ID, state, stored, declared, from, from+1)
		}
	}
	return nil
}

func (c *Component) stateDeclaration(state string) Config {
	declared, _ := c.Config[States].(map[string]any)
	options, _ := declared[state].(map[string]any)
	return options
}

// migratedVersions returns the versions from which a state has a migration. ok is false if the option is no list of integers.
func migratedVersions(options Config) (versions map[int]bool, ok bool) {
	list, isList := options[migrateOption].([]any)
	versions = map[int]bool{}
	for _, item := range list {
		from, set, err := Config{migrateOption: item}.Int(migrateOption)
		if !set || err != nil {
			return nil, false
		}
		versions[from] = true
	}
	return versions, isList || options[migrateOption] == nil
}

// stateVersions reports a version or migrations of a state that can't work.
func (v *validation) stateVersions(c *Component, name string) {
	options := c.stateDeclaration(name)
	if version, set, err := options.Int(versionOption); err != nil || set && version < 1 {
		v.errorf(c.At, "bolt %q: the version of the state %q has to be an integer of at least 1, it is %v", c.ID, name, options[versionOption])
		return
	}
	versions, ok := migratedVersions(options)
	if !ok {
		v.errorf(c.At, "bolt %q: the state %q: migrate is %v, and has to be a list of versions", c.ID, name, options[migrateOption])
	}
	for _, from := range slices.Sorted(maps.Keys(versions)) {
		if declared := c.StateVersion(name); from < 1 || from >= declared {
			v.errorf(c.At, "bolt %q: the state %q has version %d and a migration from version %d: a migration has the number of the version that it reads, "+
				"which is at least 1 and below the version of the state", c.ID, name, declared, from)
		}
	}
}
