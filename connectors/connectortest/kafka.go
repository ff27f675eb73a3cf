package connectortest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Kafka starts a real Kafka with one broker, whose jars are in a folder. It will listen at an address, tells its clients to use another one, such as
// that of a Proxy, and wants the password Secret of the user app at the address closed. It uses the address control itself.
func Kafka(t *testing.T, jars, address, advertised, closed, control string) Server {
	t.Helper()
	return KafkaWith(t, jars, address, advertised, closed, control)
}

// KafkaWith is like Kafka. settings are more lines for the broker's properties, which replace those of the same names.
func KafkaWith(t *testing.T, jars, address, advertised, closed, control string, settings ...string) Server {
	t.Helper()
	return Start(t, address, "", []string{"java"}, func(s Server, _ string) (arguments, environment []string) {
		file := filepath.Join(s.Folder, "server.properties")
		if err := os.WriteFile(file, []byte(strings.Join(append([]string{
			"process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@" + control,
			"listeners=PLAINTEXT://" + address + ",SASL_PLAINTEXT://" + closed + ",CONTROLLER://" + control,
			"advertised.listeners=PLAINTEXT://" + advertised + ",SASL_PLAINTEXT://" + closed,
			"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
			"controller.listener.names=CONTROLLER", "inter.broker.listener.name=PLAINTEXT", "log.dirs=" + s.Folder + "/data",
			"offsets.topic.replication.factor=1", "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
			"sasl.enabled.mechanisms=PLAIN",
			`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_app="` + Secret + `";`,
		}, settings...), "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		java, err := exec.LookPath("java")
		if err != nil {
			t.Fatal(err)
		}
		Run(t, "", s.Folder, func(c *exec.Cmd) {
			c.Path = java
			c.Args = []string{"java", "-cp", jars + "/*", "kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", file}
		}, nil)
		return []string{"-Xmx512m", "-cp", jars + "/*", "kafka.Kafka", file}, nil
	})
}
