// Package source selects, loads and packs the topology that a command line names.
package source

import (
	"context"
	"fmt"
	"log/slog"
	"os/signal"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/consent"
	"github.com/gstorm/gstorm/internal/model/timerange"
)

// Loader loads topologies for commands, and prints their problems.
type Loader struct {
	Env      *command.Env
	Adapters []adapters.Adapter
	Builtins builtin.Catalog
}

// Flags are the flags of every subcommand that takes a topology's file.
func Flags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "class", Aliases: []string{"c"}, Usage: "use the topology `CLASS`, if the file has several", DefaultText: "the last one"},
		&cli.StringFlag{Name: "sha256", Usage: "start the program FILE only if its SHA-256 is `HEX`"},
		&cli.StringFlag{Name: "name", Usage: "change the topology's name to `NAME`", DefaultText: "its own name"},
		&cli.StringFlag{Name: "env", Aliases: []string{"e"}, Value: "local", Usage: "tell the file that it will run in `ENV`: local, cluster, or another name that the file knows, such as streamparse's prod"},
		&cli.StringSliceFlag{Name: "set", Aliases: []string{"o"}, Usage: "override a configuration key of the file: `KEY=VALUE`, repeatable; the value is JSON or a string"},
		&cli.StringSliceFlag{Name: "spout", Usage: "replace a spout by a built-in one, for example for a backfill: `ID=NAME OPTION=VALUE...`, repeatable"},
		&cli.StringSliceFlag{Name: "first", Usage: "backfill a spout from a built-in one, and then continue with its own source: `ID=NAME OPTION=VALUE...`, repeatable"},
		&cli.BoolFlag{Name: "write", Usage: "with --first or --rebuild: sinks also write the results of the history", DisableDefaultText: true},
		&cli.PathFlag{Name: "filter", Usage: "replace ${key} in a YAML file by values from the properties `FILE`"},
		&cli.BoolFlag{Name: "env-filter", Usage: "replace ${ENV-NAME} in a YAML file by the environment variable NAME", DisableDefaultText: true},
	}
}

// AcceptLossFlag is a flag of the commands that run a topology.
func AcceptLossFlag() cli.Flag {
	return &cli.BoolFlag{Name: "accept-loss", Usage: "if a source has dropped the records after a spout's stored offset, resume from the oldest one that is left", DisableDefaultText: true}
}

// ResnapshotFlag is a flag of the commands that run a topology.
func ResnapshotFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "resnapshot", Usage: "have change capture take a new snapshot of `TABLE`, once; repeatable"}
}

// StateFlags are the flags of the commands that start a topology on stored state, or show what that would do.
func StateFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringSliceFlag{Name: evolve.Rebuild, Usage: "compute the query, bolt, sink or view `NAME` again from the history of its sources, once; repeatable"},
		&cli.StringSliceFlag{Name: evolve.RebuildAnyway, Usage: "like --rebuild `NAME`, and accept all reasons for which its plan could be refused"},
		&cli.StringFlag{Name: "since", Usage: "with --rebuild: write and delete only the rows from the date or `TIME` on, also those of closed windows"},
		&cli.StringSliceFlag{Name: "accept", Usage: "start although the plan names `REASON`, such as gaps, lookups or clock; repeatable"},
		&cli.StringSliceFlag{Name: "rename-state", Usage: "give the stored state of a component, or COMPONENT/STATE, to another one: `OLD=NEW`, repeatable"},
		&cli.StringSliceFlag{Name: "reset-state", Usage: "start the stored state `NAME` empty, once: COMPONENT or COMPONENT/STATE, repeatable"},
		&cli.StringSliceFlag{Name: "drop-state", Usage: "delete the stored state `NAME`, which the topology no longer uses; repeatable"},
	}
}

// stateEdits returns what StateFlags say, as the setting gstorm.StateEdits. A cluster and a Deployment keep the settings with each version, so their edits
// get a stamp.
func stateEdits(c *cli.Context, file string, settings gstorm.Config) (edits []any, err error) {
	stamp := ""
	if c.Command.Name == "submit" || c.Command.Name == "upgrade" || c.Command.Name == "k8s" {
		stamp = time.Now().UTC().Format("2006-01-02T15:04:05.000Z")
	}
	for _, verb := range []string{evolve.Rename, evolve.Reset, evolve.Drop, evolve.Rebuild, evolve.RebuildAnyway} {
		for _, operand := range c.StringSlice(evolve.FlagOf(verb)) {
			edit, err := evolve.Edit(verb, operand, stamp)
			if err != nil {
				return nil, command.Usagef(c, "%v", err)
			}
			if stamp == "" && (verb == evolve.Rebuild || verb == evolve.RebuildAnyway) {
				edit = evolve.WithRevision(edit, fmt.Sprintf("%08x/%t/%x", revisionOf(file), c.Bool("write"), c.StringSlice("reset-state"))+choicesText(c, settings))
			}
			isResetForRebuild := verb == evolve.Reset && (c.IsSet(evolve.Rebuild) || c.IsSet(evolve.RebuildAnyway))
			if choices := choicesText(c, settings); stamp == "" && isResetForRebuild && choices != "" {
				edit = evolve.WithRevision(edit, choices)
			}
			edits = append(edits, edit)
		}
	}
	return edits, nil
}

// choicesText returns what --since, --accept and gstorm.RebuildID add to the revision of a rebuild and its resets, so that they are applied again with others.
func choicesText(c *cli.Context, settings gstorm.Config) string {
	if !c.IsSet("since") && !c.IsSet("accept") && settings[gstorm.RebuildID] == nil {
		return ""
	}
	return fmt.Sprintf("/%x/%x/%x", c.String("since"), c.StringSlice("accept"), fmt.Sprint(settings[gstorm.RebuildID]))
}

// setChoices adds the flags --since and --accept to some settings.
func setChoices(c *cli.Context, settings gstorm.Config) error {
	if since := c.String("since"); since != "" {
		if _, err := (timerange.Column{}).Since(since); err != nil {
			return command.Usagef(c, "%v", err)
		}
		if c.Command.Name != "verify" && !c.IsSet(evolve.Rebuild) && !c.IsSet(evolve.RebuildAnyway) {
			return command.Usagef(c, "--since needs --rebuild")
		}
		settings[gstorm.RebuildSince] = since
	}
	accepted, err := consent.Parse(c.StringSlice("accept"))
	if err != nil {
		return command.Usagef(c, "%v", err)
	}
	if accepted != nil {
		settings[gstorm.RebuildAccept] = []any{accepted.String()}
	}
	return nil
}

// environmentName matches the valid names of environments.
var environmentName = regexp.MustCompile(`^[\pL\pN_-]+$`)

// Selected reads the flags and the operand FILE.
func (ld *Loader) Selected(c *cli.Context) (launch.Selection, error) {
	s, _, err := ld.SelectedWith(c)
	return s, err
}

// SelectedWith reads the flags, the operand FILE, and the operands after it, whose names are given.
func (ld *Loader) SelectedWith(c *cli.Context, names ...string) (launch.Selection, []string, error) {
	operands := c.Args().Slice()
	if missing := append([]string{"FILE"}, names...); len(operands) < len(missing) {
		return launch.Selection{}, nil, command.Usagef(c, "%s is missing", missing[len(operands)])
	}
	if rest := operands[1+len(names):]; len(rest) > 0 {
		what := strings.Join(append([]string{"FILE"}, names...), " and one ")
		return launch.Selection{}, nil, command.Usagef(c, "one %s is expected, unexpected argument %q; the topology's own arguments follow after --", what, rest[0])
	}
	s, err := ld.Flagged(c, operands[0])
	return s, operands[1:], err
}

// Flagged reads the flags that select and configure a file's topology.
func (ld *Loader) Flagged(c *cli.Context, file string) (launch.Selection, error) {
	s := launch.Selection{Settings: gstorm.Config{}, Request: adapters.Request{
		File: file, Class: c.String("class"), Name: c.String("name"), Env: c.String("env"), Args: ld.Env.Arguments,
		Filter: c.Path("filter"), EnvFilter: c.Bool("env-filter"), SHA256: c.String("sha256"),
	}}
	if !environmentName.MatchString(s.Request.Env) {
		return launch.Selection{}, command.Usagef(c, "--env is %q, expected local, cluster, or another name of letters, digits, - and _", s.Request.Env)
	}
	for _, text := range c.StringSlice("set") {
		key, value, err := gstorm.ParseSetting(text)
		if err != nil {
			return launch.Selection{}, command.Usagef(c, "--set: %v", err)
		}
		s.Settings[key] = value
	}
	if c.Bool("accept-loss") {
		s.Settings[gstorm.AcceptLoss] = true
	}
	var tables []any
	for _, table := range c.StringSlice("resnapshot") {
		tables = append(tables, table)
	}
	if tables != nil {
		s.Settings[gstorm.Resnapshot] = tables
		if s.Settings[gstorm.ResnapshotID] == nil {
			s.Settings[gstorm.ResnapshotID] = time.Now().UTC().Format(time.RFC3339Nano)
		}
	}
	if edits, err := stateEdits(c, file, s.Settings); err != nil {
		return launch.Selection{}, err
	} else if edits != nil {
		s.Settings[gstorm.StateEdits] = edits
	}
	if err := setChoices(c, s.Settings); err != nil {
		return launch.Selection{}, err
	}
	for flag, setting := range map[string]string{"spout": gstorm.Spouts, "first": gstorm.First} {
		spouts := map[string]any{}
		for _, text := range c.StringSlice(flag) {
			id, by, err := gstorm.ParseSpout(text)
			if err != nil {
				return launch.Selection{}, command.Usagef(c, "--%s: %v", flag, err)
			}
			spouts[id] = by
		}
		if len(spouts) > 0 {
			s.Settings[setting] = spouts
		}
	}
	if c.Bool("write") {
		if !c.IsSet("first") && !c.IsSet(evolve.Rebuild) && !c.IsSet(evolve.RebuildAnyway) {
			return launch.Selection{}, command.Usagef(c, "--write needs --first or --rebuild")
		}
		s.Settings[gstorm.FirstWrites] = true
	}
	return s, nil
}

// Load loads and validates the topology that the flags have selected (launch.Loader). Ctrl-C interrupts it.
func (ld *Loader) Load(ctx context.Context, s launch.Selection, log *slog.Logger, print func(string)) (*launch.Loaded, error) {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	s.Request.Logger, s.Request.Print = log, print
	return ld.Launcher().Load(ctx, s)
}

// Launcher returns the loader that starts topologies, which has no output of its own.
func (ld *Loader) Launcher() launch.Loader {
	return launch.Loader{Adapters: ld.Adapters, Builtins: ld.Builtins}
}
