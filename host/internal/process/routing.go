package process

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/multilang"
)

// mayGetAhead reports whether the child may get input that it has not asked for yet. mode is the value of the setting. gstorm's
// own libraries do not need it: they ask for task IDs only if the component wants them, and use batches.
func (s *childSession) mayGetAhead(mode string) bool {
	return s.p.Extension() == nil && (mode == "always" || mode == "auto" && s.keepsEarly)
}

// taskIDsAhead returns the answers that the child can get in advance; nil: none.
func (s *childSession) taskIDsAhead() *session.TaskIDsAhead {
	switch {
	case !s.mayGetAhead(s.Settings.IDsAhead):
		return nil
	case !s.Settings.IDsUsed:
		return session.NewTaskIDsAhead(nil, nil)
	}
	return s.Out.TaskIDsAhead()
}

// asks reports whether a component waits for the task IDs of an emit.
func asks(m *multilang.Message) bool { return m.NeedTaskIDs && m.Task == 0 }

// route returns the tasks that get an emitted tuple, or what is wrong with the emit. told reports whether the child knows the
// tasks already.
func (s *childSession) route(m *multilang.Message, t *gstorm.Tuple) (targets []route.Target, told bool, fault string) {
	if told = asks(m) && s.idsAhead.Begun(); told {
		s.Out.Chosen = s.idsAhead.Take()
		defer func() { s.Out.Chosen = nil }()
	}
	switch {
	case m.Tuple == nil && m.Invalid != nil:
		return nil, told, s.invalid(m)
	case m.Tuple == nil && m.Packed == nil:
		return nil, told, "emit without a tuple"
	}
	targets, err := s.Out.Route(m.Stream, m.Task, t, m.Arity)
	if err != nil {
		return nil, told, err.Error()
	}
	return targets, told, ""
}

// taskIDs returns the task IDs of the targets.
func taskIDs(targets []route.Target) []int32 {
	return session.AppendIDs(make([]int32, 0, len(targets)), targets)
}
