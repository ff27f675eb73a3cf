package cascade

import (
	"fmt"
	"testing"
)

func TestMissed(t *testing.T) {
	id := []string{"id"}
	links := Links{
		{Child: "posts", Columns: []string{"user_id"}, Parent: "users", Referenced: id, OnDelete: Cascade, OnUpdate: Cascade},
		{Child: "comments", Columns: []string{"post_id"}, Parent: "posts", Referenced: id, OnDelete: Cascade},
		{Child: "comments", Columns: []string{"reply_to"}, Parent: "comments", Referenced: id, OnDelete: Cascade},
		{Child: "pins", Columns: []string{"author"}, Parent: "posts", Referenced: []string{"user_id"}, OnDelete: SetNull, OnUpdate: SetNull},
	}
	all := func(Link) bool { return true }
	for name, c := range map[string]struct {
		first   Change
		repeats func(Link) bool
		want    string
	}{
		"a consumer repeats all deletes":            {Change{Table: "users"}, all, "[]"},
		"all below a missed parent is missed":       {Change{Table: "users"}, func(l Link) bool { return l.Parent != "users" }, "[{posts []} {comments []} {comments []} {pins [author]}]"},
		"updates are never repeated":                {Change{"users", []string{"ID"}}, all, "[{posts [user_id]} {pins [author]}]"},
		"an update of another column has no effect": {Change{"users", []string{"name"}}, all, "[]"},
		"neither has one without ON UPDATE":         {Change{"comments", id}, all, "[]"},
	} {
		if got := fmt.Sprint(links.Missed(c.first, c.repeats)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
