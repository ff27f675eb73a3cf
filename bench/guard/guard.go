package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
)

// costsFile has the recorded costs of each job.
const costsFile = "bench/guard/costs.json"

// tolerance is the factor by which a cost may grow. A cost that falls by its square has to be recorded, or it could grow back unnoticed.
const tolerance = 1.15

// slack is how much a measure may differ in addition. Timing decides the sizes of batches and buffers, which shows in small values.
// It also decides how many tuples the early checkpoint carries.
var slack = map[string]float64{allocations: 0.3, allocatedBytes: 100, messages: 0.01, checkpointBytes: 150_000}

// objectGrowth is by how many objects per row Ruby may grow at most. That count hardly varies, so one more object shows among twenty.
const objectGrowth = 0.75

// attempts is how often a job is measured for a record, or before it fails. The lowest value counts, because on a busy machine
// more tuples are pending, and their buffers grow.
const attempts = 5

// guard measures all jobs, and compares their costs with costsFile, or with update writes them there.
func guard(ctx context.Context, program string, update bool) error {
	var recorded map[string]costs
	content, err := os.ReadFile(costsFile)
	if err == nil {
		err = json.Unmarshal(content, &recorded)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", costsFile, err)
	}
	var changes []string
	fmt.Printf("%-14s %-30s %12s %12s\n", "", "", "recorded", "now")
	for _, j := range jobs {
		before := recorded[j.file]
		now, err := j.lowest(ctx, program, func(now costs) bool { return !update && changed(before, now) == nil })
		if err != nil {
			return err
		}
		for _, name := range slices.Sorted(maps.Keys(now)) {
			fmt.Printf("%-14s %-30s %12s %12s\n", j.file, name, before.text(name), now.text(name))
		}
		for _, change := range changed(before, now) {
			changes = append(changes, "FAILED "+j.file+": "+change)
		}
		recorded[j.file] = now
	}
	if update {
		content, _ = json.MarshalIndent(recorded, "", "  ") // all values are finite
		return os.WriteFile(costsFile, append(content, '\n'), 0o666)
	}
	if changes != nil {
		return fmt.Errorf("costs have changed; if that is intended, run make guard GUARD=-update, and say why in the commit:\n%s", strings.Join(changes, "\n"))
	}
	return nil
}

// lowest returns the lowest costs of several attempts. It stops early if they suffice, or if those of one attempt do: otherwise one
// unusually low count would decide that a cost has fallen.
func (j job) lowest(ctx context.Context, program string, suffice func(costs) bool) (costs, error) {
	lowest := costs{}
	for range attempts {
		measured, err := j.measure(ctx, program)
		if err != nil {
			return nil, err
		}
		if suffice(measured) {
			return measured, nil
		}
		for name, value := range measured {
			if before, has := lowest[name]; !has || value < before {
				lowest[name] = math.Round(value*1000) / 1000
			}
		}
		if suffice(lowest) {
			break
		}
	}
	return lowest, nil
}

// changed describes the costs that are clearly different, or that only one side has. Objects of different versions of Ruby are not compared.
func changed(before, now costs) (changes []string) {
	all := maps.Clone(now)
	maps.Copy(all, before)
	bothCountObjects := before.hasObjects() && now.hasObjects()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		was, isRecorded := before[name]
		is, isMeasured := now[name]
		isOneSided := isRecorded != isMeasured
		isOfAnotherRuby := isOneSided && countsObjects(name) && bothCountObjects
		if isOfAnotherRuby {
			continue
		}
		limit := was*tolerance + slack[name]
		if countsObjects(name) {
			limit = min(limit, was+objectGrowth)
		}
		grown := is > limit
		fallen := is < was/(tolerance*tolerance)-slack[name]
		if grown || fallen || isOneSided {
			changes = append(changes, fmt.Sprintf("%s: %s, recorded: %s", name, now.text(name), before.text(name)))
		}
	}
	return changes
}

func countsObjects(name string) bool { return strings.HasPrefix(name, rubyObjects) }

func (c costs) hasObjects() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(c)), countsObjects)
}

func (c costs) text(name string) string {
	if value, has := c[name]; has {
		return fmt.Sprintf("%.10g", value)
	}
	return "none"
}
