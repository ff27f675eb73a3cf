package deadletters

import (
	"testing"
	"time"
)

func TestARowThatFailsAgainWithOtherTypesCanBeReplayed(t *testing.T) {
	for values, same := range map[string]bool{`["a","10.00"]`: true, `["a",10.0]`: true, `["a",1]`: false, `["a",100]`: false} {
		j := NewJournal(JournalOptions{})
		put := func(values string, at int64) {
			if _, err := j.Put(10, &Letter{Component: "price", Stream: "in:default", Values: []byte(values), First: time.UnixMilli(at)}); err != nil {
				t.Fatal(err)
			}
		}
		always := func(string) bool { return true }
		put(`["a",10]`, 1)
		j.BeginRebuild(&Rebuild{Began: 2, Supersedes: func(*Letter) bool { return false }, Counts: always, Repeats: always})
		put(values, 3)
		first := j.All()[0]
		if replayable := NotReplayable(first.Stream) == "" && string(first.Values) == values; replayable != same {
			t.Errorf("after %s, the letters are %+v", values, j.All())
		}
	}
}
