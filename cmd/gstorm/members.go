package main

import (
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
)

func (p *program) membersCommand() *cli.Command {
	return p.command(cli.Command{
		Name: "members", Usage: "list the agents of a cluster",
		Description: `Lists the agents with their status, role (leader or voter; both store the cluster's log), used slots and free disk space.`,
		Flags:       clusterFlags(jsonFlag()), Action: p.asked(nil, p.members),
	})
}

func (p *program) members(c *cli.Context, ask *api.Client) error {
	m, err := ask.Members(c.Context)
	if err != nil {
		return err
	}
	if c.Bool("json") {
		return p.printJSON(m)
	}
	rows := [][]string{{"NODE", "ID", "ADDRESS", "STATUS", "SINCE", "ROLE", "WORKERS", "DISK", "TAGS", "VERSION"}}
	for _, member := range m.Members {
		status := member.Status
		if member.Draining {
			status += ", draining"
		}
		rows = append(rows, []string{
			member.Name, member.ID, member.Address, status, age(member.Since), dash(member.Role),
			strconv.Itoa(member.Workers) + "/" + strconv.Itoa(member.Slots), diskSpace(member.Disk), dash(strings.Join(member.Tags, ",")), member.Version,
		})
	}
	return p.printTable(rows)
}

// diskSpace describes the free space of a node's disk.
func diskSpace(d diskspace.Disk) string {
	switch {
	case d.Size == 0:
		return "-"
	case d.Full():
		return "full: " + d.String()
	case d.Low():
		return "low: " + d.String()
	}
	return d.String()
}

// dash returns "-" for an empty cell of a table.
func dash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}
