package job

import (
	"fmt"
	"strings"
	"testing"
)

func TestFlinksFormats(t *testing.T) {
	const keyed, read, write = "(id INT PRIMARY KEY NOT ENFORCED)", "SELECT * FROM t", "INSERT INTO t VALUES (1)"
	for _, c := range [][4]string{
		{keyed, "'format' = 'debezium-json', 'debezium-json.ignore-parse-errors' = 'true'", read, "envelope:debezium fields:[id] format:json on_error:skip primary_key:[id] start:earliest topics:[a]]"},
		{keyed, "'value.format' = 'debezium-avro-confluent', 'value.debezium-avro-confluent.url' = 'u'", read, "format:avro primary_key:[id] registry:u"},
		{"(id INT)", "'format' = 'protobuf', 'protobuf.message-class-name' = 'a.B$C', 'schema' = 'c.proto'", read, "message_type:C schema:jobs/c.proto"},
		{"(id INT)", "'format' = 'avro-confluent', 'avro-confluent.url' = 'u', 'avro-confluent.schema' = '{}', 'avro-confluent.bearer-auth.token' = 't', 'registry_tls_ca' = 'c'", read, "registry:u registry_tls_ca:c registry_token:t schema:{}"},
		{"(id INT)", "'format' = 'avro-confluent', 'avro-confluent.url' = 'u', 'avro-confluent.schema' = '{}'", write, "registry:u schema_subject:a-value"},
		{"(id INT)", "'format' = 'avro-confluent', 'avro-confluent.url' = 'u'", write, "format:avro registry:u schema_subject:a-value"},
		{"(id INT)", "'format' = 'debezium-json'", read, "needs the PRIMARY KEY"},
		{"(id INT)", "'format' = 'protobuf', 'protobuf.message-class-name' = 'a.B'", read, "add the option 'schema'"},
		{keyed, "'format' = 'debezium-json'", write, "use the connector upsert-kafka"},
	} {
		compiled, err := Compile(fmt.Sprintf("CREATE TABLE t %s WITH ('connector' = 'kafka', 'topic' = 'a', %s); %s", c[0], c[1], c[2]), InFile("jobs/a.sql"))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(compiled.Components)
		}
		if !strings.Contains(got, c[3]) {
			t.Errorf("%s: %s, want %s", c[1], got, c[3])
		}
	}
}

func TestChangeCaptureGetsTheColumnsOfTheDeclaredKey(t *testing.T) {
	compiled, err := Compile(`CREATE TABLE t (shard STRING METADATA FROM 'table', mail STRING, PRIMARY KEY (shard, mail) NOT ENFORCED)
		WITH ('connector' = 'postgres_changes', 'url' = 'postgres://db/shop', 'table' = 'users'); SELECT * FROM t`, InFile("a.sql"))
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(compiled.Components); !strings.Contains(got, "primary_key:[mail]") {
		t.Errorf("the components are %s, want a spout with the key mail", got)
	}
}

func TestSpoutsOfCSVGetWhatTheirTableDeclares(t *testing.T) {
	const bucket = "'connector' = 's3', 'url' = 'http://s3', 'bucket' = 'b'"
	for options, want := range map[string][]string{
		"'connector' = 'kafka', 'topic' = 'a'": {"declared_numbers:[amount]"},
		bucket:                                 {"declared_numbers:[amount]", "log_key:[id]", "changes = true"},
		bucket + ", 'reload' = 'true'":         {"reload_key:[id]", "changes = true"},
	} {
		compiled, err := Compile("CREATE TABLE t (id STRING PRIMARY KEY, amount INT) WITH ('format' = 'csv', "+options+"); SELECT sum(amount) FROM t", InFile("a.sql"))
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range want {
			if got := fmt.Sprint(compiled.Components); !strings.Contains(got, part) {
				t.Errorf("%s: the components are %s, want %s", options, got, part)
			}
		}
	}
}
