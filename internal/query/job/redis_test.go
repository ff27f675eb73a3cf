package job

import (
	"strings"
	"testing"
)

func TestRedisDeletesOnlyWhatBelongsToARow(t *testing.T) {
	for command, want := range map[string]string{
		"SET order:{id} {doc} EX 60":  "DEL order:{id}",
		"hset order:{id} a {doc} b 1": "HDEL order:{id} a b",
		"HSET orders {id} {doc}":      "HDEL orders {id}",
		"ZADD top {doc} {id}":         "ZREM top {id}",
		"SADD open {id}":              "SREM open {id}",
		"SET latest {doc}":            "",
		"SET {doc}:{id} 1":            "",
		"SET order:{id} {operation}":  "",
		"RPUSH queue {id}":            "",
	} {
		if got := strings.Join(deleteCommand(strings.Fields(command), []string{"id", "doc"}, []string{"id"}), " "); got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}

func TestRedisStoresARowByTheFieldsInItsPlace(t *testing.T) {
	for command, want := range map[string]string{
		"ZADD top {rank} {id}":       "id",
		"SADD plan:{plan} {id}":      "id plan",
		"HSET user:{id} plan {plan}": "id",
		"HSET users {id} 1 {plan} 2": "",
		"RPUSH queue {id}":           "",
	} {
		if got := strings.Join(RedisKey(map[string]any{"command": strings.Fields(command)}, []string{"id", "plan", "rank"}), " "); got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}
