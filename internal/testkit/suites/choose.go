package main

// choice has the names of the suites that run.
type choice map[string]bool

// groups are the words for all suites up to a level.
var groups = map[string]level{"quick": quick, "gate": gate, "all": again}

// choose returns the suites that words stand for. A word is the name of a suite or of a group.
func choose(words []string) (choice, error) {
	chosen := choice{}
	for _, word := range words {
		highest, isGroup := groups[word]
		if _, err := find(word); err != nil && !isGroup {
			return nil, err
		}
		for _, s := range table {
			if s.name == word || isGroup && s.level <= highest {
				chosen[s.name] = true
			}
		}
	}
	return chosen, nil
}
