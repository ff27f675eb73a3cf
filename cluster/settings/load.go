package settings

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
)

// Sources are where settings come from.
type Sources struct {
	Flags  map[string][]string          // the values of the flags that were given, by name
	Getenv func(name string) string     // returns "" for variables that are not set
	Read   func(string) ([]byte, error) // reads the config file; nil: os.ReadFile
	// Facts about the machine, for default values.
	Hostname   string
	Processors int
}

// least is the minimum of the default for slots. It is the number of slots of a supervisor in Storm. Slots do not divide the
// processors: with fewer slots a small machine could not run several small topologies.
const least = 4

// Load reads the settings of an agent, fills in those that were not given, and checks them. The error is an *InvalidError with
// everything that is wrong, or an error of reading the config file.
func Load(from Sources) (*Settings, error) {
	s := &Settings{from: map[string]string{}}
	file, wrong, err := s.readFile(from)
	if err != nil {
		return nil, err
	}
	for i := range table {
		wrong = append(wrong, s.gather(&table[i], from, file)...)
	}
	if wrong != nil {
		return nil, wrong.err()
	}
	s.complete(from, &wrong)
	if wrong == nil {
		s.check(&wrong)
	}
	if wrong != nil {
		return nil, wrong.err()
	}
	return s, nil
}

// readFile reads the config file, if one is named. It returns the entries by key.
func (s *Settings) readFile(from Sources) (map[string]entry, problems, error) {
	wrong := s.gather(find(config), from, nil)
	if wrong != nil || s.Config == "" {
		return nil, nil, nil // the setting is read again with all others, which reports the error
	}
	read := from.Read
	if read == nil {
		read = os.ReadFile
	}
	text, err := read(s.Config)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", said(config), err)
	}
	entries, wrong := parse(s.Config, string(text))
	file := map[string]entry{}
	for _, e := range entries {
		if find(e.key) == nil || e.key == config {
			message := fmt.Sprintf("%s: there is no setting %q", e.at, e.key)
			if near := gstorm.Nearest(e.key, keys()); near != "" {
				message += fmt.Sprintf(", did you mean %s?", near)
			}
			wrong = append(wrong, message)
			continue
		}
		file[e.key] = e
	}
	return file, wrong, nil
}

// keys returns all keys that a config file can have.
func keys() []string {
	var names []string
	for _, s := range table {
		if s.Name != config {
			names = append(names, s.Name)
		}
	}
	return names
}

// gather sets a setting from the first source that has it.
func (s *Settings) gather(of *Setting, from Sources, file map[string]entry) (wrong problems) {
	values, at := []string{of.Default}, ""
	if given := from.Flags[of.Name]; !empty(given) {
		values, at = given, of.Flag()
	} else if given := from.Getenv(of.Variable()); given != "" {
		values, at = []string{given}, of.Variable()
	} else if given := file[of.Name]; !empty(given.values) {
		values, at = given.values, given.at
	}
	if at != "" {
		s.from[of.Name] = at
	}
	if empty(values) {
		return nil
	}
	if err := set(of.at(s), values); err != nil {
		wrong.addf("%s: %v", s.told(of.Name), err)
	}
	return wrong
}

func empty(values []string) bool {
	return !slices.ContainsFunc(values, func(v string) bool { return strings.TrimSpace(v) != "" })
}

// set parses values and stores the result.
func set(to any, values []string) error {
	if list, ok := to.(*[]string); ok {
		*list = items(values)
		return nil
	}
	if len(values) != 1 {
		return fmt.Errorf("there are %d values, but only one is allowed", len(values))
	}
	text := strings.TrimSpace(values[0])
	var err error
	switch to := to.(type) {
	case *string:
		*to = text
	case *bool:
		if *to, err = strconv.ParseBool(text); err != nil {
			return fmt.Errorf("%q is neither true nor false", text)
		}
	case *int:
		if *to, err = strconv.Atoi(text); err != nil {
			return fmt.Errorf("%q is not an integer", text)
		}
	case *time.Duration:
		if *to, err = time.ParseDuration(text); err != nil {
			return fmt.Errorf("%q is not a time such as 72h or 30m", text)
		}
	case *float64:
		if *to, err = strconv.ParseFloat(text, 64); err != nil || math.IsNaN(*to) || math.IsInf(*to, 0) {
			return fmt.Errorf("%q is not a number", text)
		}
	}
	return nil
}

// items returns the comma-separated items of all values, without repetitions.
func items(values []string) []string {
	var list []string
	for _, v := range values {
		for item := range strings.SplitSeq(v, ",") {
			if item = strings.TrimSpace(item); item != "" && !slices.Contains(list, item) {
				list = append(list, item)
			}
		}
	}
	return list
}
