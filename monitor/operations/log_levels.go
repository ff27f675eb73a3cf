package operations

import (
	"context"

	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/monitor"
)

const levelsSchema = `{"type": "object", "properties": {"levels": {"type": "array", "items": {"type": "object", "properties": {
	"component": {"type": "string", "description": "Empty: all components that have no level of their own."},
	"level": {"type": "string", "enum": ["debug", "info", "warn", "error"]},
	"until": {"type": ["string", "null"], "format": "date-time"}}}}}}`

// LogLevels returns the log levels that were changed, as a loglevel.List.
var LogLevels = Operation{
	Route: "GET log-levels", Role: monitor.Read, Doc: Doc{Summary: "The log levels of components that were changed.", Answer: "The levels in force.", Schema: levelsSchema},
	Do: func(_ context.Context, c *Call) (any, error) {
		t, err := c.Monitor.Find(c.Topology)
		if err != nil {
			return nil, err
		}
		return c.Monitor.LogLevels(t), nil
	},
}

// SetLogLevel carries out a loglevel.Change, and returns the levels that are in force then.
var SetLogLevel = Operation{
	Route: "POST log-levels", Role: monitor.Operate,
	Doc: Doc{
		Summary: "Changes the log level of a component, or restores the one from before, while the topology runs.",
		Body: `{"type": "object", "properties": {
			"component": {"type": "string", "description": "Empty: all components that have no level of their own."},
			"level": {"type": "string", "description": "debug, info, warn or error; empty: the level from before."},
			"seconds": {"type": "number", "description": "For how long; 0: until it is changed."}}}`,
		Answer: "The levels in force.", Schema: levelsSchema,
	},
	Do: func(ctx context.Context, c *Call) (any, error) {
		var change loglevel.Change
		if err := c.Body(&change); err != nil {
			return nil, err
		}
		t, err := c.Monitor.FindFor(c.Topology, monitor.LogLevel)
		if err != nil {
			return nil, err
		}
		if err := c.Monitor.SetLogLevel(ctx, t, change); err != nil {
			return nil, err
		}
		return c.Monitor.LogLevels(t), nil
	},
}
