package evolve_test

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
)

const (
	payOffset  = `pay||in|{"offset":70,"line":2}`
	carriedPay = `{"tuples":[{"component":"pay","stream":"default","task":1,"fields":["at","user","shop","cents","fee"]},[1,"a","s",2,3]],"times":[0,0]}`
)

func TestARebuildEmptiesOnlyItsBranch(t *testing.T) {
	two := func(b *gstorm.Builder) {
		pay := source(b, "pay", "in").Flow()
		pay.GroupBy("user").Count("n").Name("by_user").To(file(b, "users"))
		pay.GroupBy("shop").Count("n").Name("by_shop").To(file(b, "shops"))
	}
	p, next := described(t, two, payOffset, `by_user||["a"]|2`, `by_shop||["s"]|2`).run(t, planOf(t, two, "rebuild users"))
	next.has(t, payOffset, `by_shop||["s"]|2`)
	if cut := p.Rebuild().Replays["pay"].Cut["in"]; string(cut) != `{"offset":70,"line":2}` {
		t.Errorf("the cut is %s", cut)
	}
}

func TestHiddenStateLastsAsLongAsItsPhase(t *testing.T) {
	count := counter("pay", "in")
	_, begun := described(t, count, payOffset).run(t, planOf(t, count, "rebuild users"))
	at := func(progress string) (*plan.Rebuild, store) {
		p, next := append(values(progress, `pay~reader0||in|1`, `pay.count_n~buffer0|gstorm.carried|[0,1]|`+carriedPay), begun...).run(t, planOf(t, count))
		if p.Err() != nil {
			t.Fatal(p.Err())
		}
		return p.Rebuild(), next
	}
	const catchingUp = `gstorm.rebuild||[]|{"phase":2,"began":1}`
	resumed, next := at(catchingUp)
	next.has(t, payOffset, catchingUp, `pay.count_n~buffer0|gstorm.carried|[0,1]|`+carriedPay)
	over, next := at(`gstorm.rebuild||[]|{"phase":3,"began":1}`)
	next.has(t, payOffset, `pay.count_n|gstorm.carried|[1048576,1]|`+carriedPay)
	if resumed.Progress.Phase != plan.CatchingUp || over != nil {
		t.Errorf("resumed: %+v; after the end: %+v", resumed, over)
	}
}

// wholeSources is a Surveyor whose sources lack nothing.
type wholeSources struct{}

func (wholeSources) Extent(string, history.Range) (history.Extent, error) {
	return history.Extent{}, nil
}

func (wholeSources) Prunes(string) bool { return true }

func TestARebuildThatWouldMissRowsNeedsConsent(t *testing.T) {
	copies := func(path string) job {
		return func(b *gstorm.Builder) { source(b, "pay", path).Flow().Filter(all).Name("kept").To(file(b, "out")) }
	}
	for reason, c := range map[string]struct {
		path          string
		stored, edits []string
	}{
		"unhandled tuples of kept":   {path: "in", stored: []string{"kept|gstorm.carried|[0,1]|" + carriedPay}},
		"its source is path=new now": {path: "new"},
		"starts at its beginning":    {path: "in", edits: []string{"reset pay"}},
	} {
		before := described(t, copies("in"), append(c.stored, payOffset)...)
		var edits []any
		for _, edit := range c.edits {
			edits = append(edits, edit)
		}
		refused, _ := before.run(t, planOf(t, copies(c.path), append(edits, "rebuild out")...))
		accepted, _ := before.run(t, planOf(t, copies(c.path), append(edits, "rebuild-anyway out")...))
		refused.Survey(wholeSources{}, true)
		accepted.Survey(wholeSources{}, true)
		if !strings.Contains(strings.Join(refused.Refusals, ""), reason) || accepted.Err() != nil || !strings.Contains(strings.Join(accepted.Warnings, ""), reason) {
			t.Errorf("%s: refusals %q; with consent %v and the warnings %q", reason, refused.Refusals, accepted.Err(), accepted.Warnings)
		}
	}
}

func TestARebuildResumesWithItsFlagAfterARunWithoutIt(t *testing.T) {
	count := counter("pay", "in")
	const read = `pay~reader0||in|1`
	_, stored := described(t, count, payOffset).run(t, planOf(t, count, "rebuild users"))
	_, stored = append(values(read), stored...).run(t, planOf(t, count))
	_, stored = stored.run(t, planOf(t, count, "rebuild users"))
	stored.has(t, payOffset, read)
}
