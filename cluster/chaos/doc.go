// Package chaos only has tests. They run clusters of real agents, each in its own network namespace. Machines lose power, freeze
// and lose their connections, while topologies record what every task has done and when. The short tests run with `make test-all`;
// those that take minutes run with `make chaos`.
package chaos
