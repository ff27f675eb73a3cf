package flowsql

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Consecutive steps with the user's code are one function. It gets all fields of a row, and returns a list with a list for each resulting
// row. These have only the fields that the steps make, so the query knows that the others are unchanged.

// callPlan is the value of gstorm.CallSteps.
type callPlan struct {
	Last      string        `json:"last"`
	Steps     []plannedStep `json:"steps"`
	Arguments gstorm.Fields `json:"arguments"`
	Results   []int         `json:"results"` // the places of the made fields among those of the last step

	Untyped map[string]int `json:"untyped,omitempty"` // by made field without a type, its place in a result
}

type plannedStep struct {
	Key    string         `json:"key"`
	Source string         `json:"source"`
	Emits  gstorm.Fields  `json:"emits"`
	Types  map[string]any `json:"types,omitempty"`
}

// ArgumentsOf returns the fields that the function of some steps gets, from the configuration of its bolt; nil: it is another component.
func ArgumentsOf(config gstorm.Config) []string {
	var p callPlan
	if text, isCall := config[gstorm.CallSteps].(string); !isCall || json.Unmarshal([]byte(text), &p) != nil {
		return nil
	}
	return p.Arguments
}

// column is a field between two steps.
type column struct {
	value.Field
	isMade bool
}

func namesOf(columns []column) (names gstorm.Fields) {
	for _, c := range columns {
		names = append(names, c.Name)
	}
	return names
}

// chainTo returns the steps of the function that ends with a step. Only this query decides that, so that no other flow changes its state.
func (c *script) chainTo(last int) []*gstorm.TableStep {
	chain := []*gstorm.TableStep{&c.steps[last]}
	for {
		index := chain[0].From[0]
		readers := slices.DeleteFunc(slices.Clone(c.used), func(other int) bool { return !slices.Contains(c.steps[other].From, index) })
		before := &c.steps[index]
		hasOwnSettings := len(before.Config) > 0 || len(chain[0].Config) > 0
		if before.Function == "" || chain[0].BeginsFunction || hasOwnSettings || len(readers) > 1 {
			return chain
		}
		chain = slices.Insert(chain, 0, before)
	}
}

// ShowsCalls reports whether a message about a plan has the text by which a query calls steps, which the user has not written.
func ShowsCalls(message string) bool { return strings.Contains(message, strings.Trim(hidden, "`")) }

// functionName returns a name for the function of some steps that the query does not have yet.
func (c *script) functionName(chain []*gstorm.TableStep) string {
	var parts []string
	for _, step := range chain {
		parts = append(parts, step.Function)
	}
	base := strings.Join(parts, "_") + job.StepSuffix
	name := base
	for n := 2; c.functions[name] != nil; n++ {
		name = fmt.Sprintf("%s_%d", base, n)
	}
	return name
}

// call translates the function that ends with a step.
func (c *script) call(last int) *relation {
	chain := c.chainTo(last)
	s, in := &c.steps[last], c.relation(chain[0].From[0])
	function := c.functionName(chain)
	var columns []column
	var arguments []string
	for _, field := range in.columns {
		argument := syntax.Quote(field.Name)
		if wanted := chain[0].Reads[field.Name]; wanted != "" && typed.IsAny(field.Type) {
			argument = fmt.Sprintf("CAST(%s AS %s)", argument, wanted)
		}
		columns, arguments = append(columns, column{Field: field}), append(arguments, argument)
	}
	p := callPlan{Last: s.Key, Arguments: in.fields(), Results: []int{}, Untyped: map[string]int{}}
	var code []string
	for _, step := range chain {
		var types gstorm.Types
		columns, types = after(step, columns)
		p.Steps = append(p.Steps, plannedStep{step.Key, step.Source, namesOf(columns), typed.Trees(types)})
		code = append(code, codeOf(step))
		if step.ReadsClock && in.updating {
			c.warn(step, "%s reads the clock, but is only called when a row changes, so its results do not follow the time: for a deadline or an age, use sql with now() or current_date", step.Op)
		}
	}
	row, rows := hidden+"[1]", ""
	expands := slices.ContainsFunc(chain, func(step *gstorm.TableStep) bool { return step.Op == "flat_map" })
	if expands {
		row, rows = "made.`row`", ", UNNEST("+hidden+") AS made (`row`)"
	}
	items := make([]string, len(columns))
	for place, column := range columns {
		if items[place] = syntax.Quote(column.Name); column.isMade {
			if typed.IsAny(column.Type) {
				p.Untyped[column.Name] = len(p.Results)
			}
			p.Results = append(p.Results, place)
			items[place] = fmt.Sprintf("CAST(%s[%d] AS %s) AS %s", row, len(p.Results), typed.Text(column.Type), items[place])
		}
	}
	text, _ := json.Marshal(p) // it has only strings and numbers
	c.functions[function] = s.Config.Merge(gstorm.Config{gstorm.CallSteps: string(text), gstorm.CallCode: code})
	c.env.Functions = append(c.env.Functions, function)
	c.generate(chain[0], "CREATE FUNCTION %s AS '%s'%s", syntax.Quote(function), function, keyOption(in))
	r := c.view(s, "SELECT %s FROM (SELECT *, %s(%s) AS %s FROM %s)%s WHERE %s IS NOT NULL",
		strings.Join(items, ", "), function, strings.Join(arguments, ", "), hidden, in.name, rows, row)
	if expands {
		return r
	}
	r = withKeyOf(in, r)
	r.optional = nil // its code can give a field a default, or filter the rows without one
	r.trustsKey = r.trustsKey || slices.ContainsFunc(columns, func(c column) bool { return c.isMade && slices.Contains(r.key, c.Name) })
	return r
}

// codeOf returns the element of gstorm.CallCode for a step. Its types count, because its results are stored as these have rounded them.
func codeOf(step *gstorm.TableStep) string {
	if step.Code == "" || len(step.Types) == 0 {
		return step.Code
	}
	return fmt.Sprintf("%s-%x", step.Code, crc32.ChecksumIEEE(fmt.Append(nil, step.Types)))
}

// keyOption returns the clause that names the arguments of a function which identify a row. The planner knows fewer keys of joins.
func keyOption(in *relation) string {
	if len(in.key) == 0 || in.trustsKey || !in.updating {
		return ""
	}
	var places []string
	for _, name := range in.key {
		places = append(places, strconv.Itoa(in.fields().Index(name)))
	}
	return fmt.Sprintf(" WITH ('%s' = '%s')", planner.KeyArguments, strings.Join(places, ","))
}

// after returns the columns after a step, and the types into which its library converts the results.
func after(s *gstorm.TableStep, before []column) (columns []column, types gstorm.Types) {
	fields := namesOf(before)
	if s.Takes != nil {
		needIn(s, fields, s.Takes.Fields)
	}
	switch s.Op {
	case "filter", "peek":
		return before, nil
	case "each":
		columns = slices.Clone(before)
	}
	types = gstorm.Types{}
	maps.Copy(types, s.Types)
	for _, name := range s.Fields {
		if place := fields.Index(name); place >= 0 && types[name] == "" && typed.Kept(before[place].Type) != "" {
			types[name] = typed.Kept(before[place].Type)
		}
		columns = append(columns, column{value.Field{Name: name, Type: parseType(s, name, types[name])}, true})
	}
	unique(s, namesOf(columns), "map makes rows with other fields")
	return columns, types
}

func parseType(s *gstorm.TableStep, field, text string) value.Type {
	if text == "" {
		return value.Type{}
	}
	t, err := typed.Parse(text)
	if mistake, is := errors.AsType[*syntax.Error](err); is {
		fail(s, "%s: field %s is declared as %q: %s", s.Op, field, text, mistake.Message)
	}
	return t
}
