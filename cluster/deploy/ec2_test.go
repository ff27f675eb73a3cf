package deploy

import (
	"slices"
	"strings"
	"testing"
)

func TestMistakesInEC2AreNamedWithTheirLines(t *testing.T) {
	const voters = "ec2:\n  voters: {type: t3.small}\n"
	for text, want := range map[string]string{
		"ec2: {region: us-east-1}": "ec2 has no voters",
		"ec2:":                     "hosts is missing",
		"ec2: [a]":                 "ec2 is a list",
		"ec2: {voters: {count: 2, type: t3.small}}":              "expected 3 or 5",
		"ec2: {voters: {type: t3.small, spot: true}}":            `voters has no key "spot"`,
		voters + "  region: us-east-1a":                          ":3: error: region is",
		voters + "  workers: {count: 2}":                         ":3: error: workers has no type",
		voters + "  workers: {type: t3.small, count: 3, max: 2}": "from 3 to 200",
		voters + "  workers: {type: t3.small, spot: $0.10}":      "dollars per hour",
		voters + "  workers: {type: t3.small, spot: .nan}":       "dollars per hour",
		voters + "  workers: {type: t3.small, idle: 10}":         "such as 10m",
		voters + "  workers: {type: a.b, agent: {slots: many}}":  ":3: error: the agents of the workers",
		voters + "  allow: [everybody]":                          "an IPv4 address",
		voters + "  private: true":                               "private needs allow",
		voters + "hosts: [10.0.0.1]":                             ":3: error: hosts is for machines that exist",
		voters + "install: [rubby]":                              "javascript, python, ruby",
		voters + "packages: ['a; reboot']":                       "something like libpq-dev",
		voters + "state: s3://bucket/*":                          "without * ? $",
		voters + "security: {tls: false}":                        "needs tls",
		voters + "agent: {bind: 127.0.0.1}":                      "can't have bind",
		"hosts: [10.0.0.1]\ninstall: [ruby]":                     "install needs ec2",
		"nimbus.image: ami-01234567":                             "REGION/AMI",
		"nimbus.image: a-b-1/ami-1\nsupervisor.image: c-d-1/x":   "a cluster has one region",
		"supervisor.hardware: m1.large\nsupervisor.count: two":   `:2: error: count is "two"`,
	} {
		if _, err := Read("c.yaml", []byte(text), nil, true); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestVotersRunTopologiesOnlyWithoutWorkers(t *testing.T) {
	for text, want := range map[string][]string{
		"ec2: {voters: {type: t3.small}}":                                            nil,
		"ec2: {voters: {type: t3.small}, workers: {type: a.b, count: 0, max: 1}}":    {"0"},
		"ec2: {voters: {type: t3.small, agent: {slots: 2}}, workers: {type: a.b}}":   {"2"},
		"ec2: {voters: {type: t3.small}, workers: {type: a.b}}\nagent: {slots: 8}":   {"0"},
		"supervisor.hardware: m1.large\nsupervisor.slots: 4\nganglia.enabled: false": {"0"},
	} {
		f, err := Read("c.yaml", []byte(text), nil, true)
		if err != nil {
			t.Fatal(err)
		}
		if slots := f.EC2.Voters.Node.Settings["slots"]; !slices.Equal(slots, want) {
			t.Errorf("%q: the voters have the slots %q", text, slots)
		}
	}
}
