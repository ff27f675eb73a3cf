package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestAnAgentReadsItsSettingsAgain: at SIGHUP it takes what it can, says what it can't, and goes on when the file is wrong.
func TestAnAgentReadsItsSettingsAgain(t *testing.T) {
	t.Parallel()
	config := filepath.Join(t.TempDir(), "agent.yaml")
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("slots: 4\nlog-level: info\n")
	n := startNode(t, "n1", "", "--bootstrap", "--config", config)
	hangUp := func() {
		t.Helper()
		if err := n.cmd.Process.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
	}
	members := func(text string) func() bool {
		return func() bool {
			code, output := runCommand(t, "members", "--agent", n.address)
			return code == 0 && strings.Contains(output, text)
		}
	}
	n.become("a member with 4 slots", members("0/4"))

	write("slots: 7\ntags: [ssd]\nlog-level: error\nui: false\n")
	hangUp()
	n.until("INFO", "a setting has changed", "setting=slots", "from=4", "to=7")
	n.until("WARN", "takes effect when the agent is restarted", "setting=ui")
	n.become("a member with 7 slots", members("0/7"))
	n.become("one with a tag", members("ssd"))

	write("slots: many\n")
	hangUp()
	n.until("ERROR", "the agent keeps the current ones", "many")
	if !members("0/7")() {
		t.Error("it has lost its slots")
	}

	write("slots: 8\nlog-level: error\n")
	hangUp()
	n.become("a member with 8 slots", members("0/8"))
	if n.count("setting=slots") != 1 {
		t.Error("it has the log level error, and logs information")
	}
}
