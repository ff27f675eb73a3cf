package agent

// Roles returns the role of each route that the agent serves, by pattern.
func (a *Agent) Roles() map[string]string {
	all := map[string]string{}
	for pattern, route := range a.server.Routes() {
		all[pattern] = route.Role
	}
	return all
}
