package task

import "github.com/gstorm/gstorm/host/internal/redelivery"

type skips struct{}

func (s *skips) has(*redelivery.Failed) bool { return false }
