package bucket

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

var histories = flag.Int("histories", 300, "number of random histories")

// run is an owner, with the checkpoints that it has read or was told are stored.
type run struct {
	*owner
	has     []string
	next    string // the checkpoint that it tries to store; "": none
	made    int
	busy    bool // it waits for a request
	running bool
}

// history has runs take over from each other at any time, while requests fail, lose their answers, or arrive late.
type history struct {
	*testing.T
	random  *rand.Rand
	store   *memory
	runs    []*run
	late    []func() error
	decided []string // the longest list of checkpoints that head has had
	broken  error
	depth   int
}

// TestFencing: a checkpoint that was reported as stored, or that head has had, is a part of every later head, whose objects all exist.
func TestFencing(t *testing.T) {
	cases.Heavy(t)
	longest := 0
	for seed := range seed.Range(cases.Of(*histories)) {
		h := play(t, seed, "")
		if longest = max(longest, len(h.decided)); h.broken != nil {
			t.Fatalf("seed %d: %v", seed, h.broken)
		}
	}
	if longest < 20 {
		t.Errorf("no history has more than %d checkpoints", longest)
	}
}

func TestHistoriesNoticeAStoreWithoutConditions(t *testing.T) {
	for seed := range 100 {
		if play(t, seed, "match").broken != nil {
			return
		}
	}
	t.Error("no history has lost a checkpoint")
}

func play(t *testing.T, seed int, ignores string) *history {
	h := &history{T: t, random: rand.New(rand.NewPCG(uint64(seed), 0)), store: newMemory()}
	h.store.ignores = ignores
	for i := 0; i < 80 && h.broken == nil; i++ {
		h.step()
	}
	return h
}

// fate lets others act before and after a request, as if its run were frozen there.
func (h *history) fate(do func() error) error {
	h.interleave()
	defer h.interleave()
	defer h.check()
	switch h.random.IntN(14) {
	case 0:
		return errNetwork
	case 1:
		_ = do()
		return errNetwork
	case 2:
		h.late = append(h.late, do)
		return errNetwork
	case 3: // the client repeats a request whose answer was lost
		_ = do()
	}
	return do()
}

func (h *history) interleave() {
	if h.depth++; h.depth < 3 && h.random.IntN(6) == 0 {
		for range h.random.IntN(5) {
			h.step()
		}
	}
	h.depth--
}

func (h *history) step() {
	defer h.check()
	idle := slices.DeleteFunc(slices.Clone(h.runs), func(r *run) bool { return r.busy || !r.running })
	switch choice := h.random.IntN(12); {
	case choice == 0 && len(h.late) > 0:
		i := h.random.IntN(len(h.late))
		_ = h.late[i]()
		h.late = slices.Delete(h.late, i, i+1)
	case choice == 2: // a request for a handover is the one write of a run that is no owner
		if seen, etag, err := readHead(h.Context(), h.store); err == nil {
			_ = ask(h.Context(), &faulty{h.store, h.fate}, seen, etag, Successor{ID: fmt.Sprint(h.random.IntN(3))})
		}
	case choice == 1 || len(idle) == 0:
		h.takeOver()
	default:
		r := idle[max(h.random.IntN(len(idle)), h.random.IntN(len(idle)))]
		r.busy = true
		err := h.act(r)
		r.busy, r.running = false, !errors.As(err, new(*FencedError))
	}
}

func (h *history) takeOver() {
	seen, etag, err := readHead(h.Context(), h.store)
	if err != nil {
		seen, etag = &head{}, Absent
	}
	r := &run{}
	h.runs = append(h.runs, r)
	if r.owner, err = claim(h.Context(), &faulty{h.store, h.fate}, fmt.Sprint("run", len(h.runs)), seen, etag); err == nil {
		r.mostTail, r.mergeAtOnce = 30, 2
		r.has, err = contentOf(h.Context(), h.store, r.known.Load())
		r.running = err == nil // a later owner may have deleted an object
	}
}

func (h *history) act(r *run) error {
	ctx := h.Context()
	switch h.random.IntN(12) {
	case 0:
		return r.update(ctx, func(*head) {})
	case 1:
		listing, err := h.store.Sizes(ctx, dataDir)
		return errors.Join(err, r.sweep(ctx, listing))
	case 2:
		return r.collect(ctx)
	case 4:
		return r.settle(ctx, nil)
	case 3:
		if len(r.has) == 0 {
			return nil
		}
		base, err := r.upload(ctx, ".base", strings.NewReader(strings.Join(r.has, " ")), -1)
		if base.Number = uint64(len(r.has)); err != nil {
			return err
		}
		return r.rebase(ctx, base, nil)
	}
	if r.next == "" {
		r.made++
		r.next = fmt.Sprint(r.id, ".", r.made)
	}
	file, err := r.upload(ctx, ".file", bytes.NewReader([]byte(r.next)), -1)
	if err == nil {
		err = r.commit(ctx, uint64(len(r.has)+1), whole([]byte(r.next)), map[string]object{"letters": file})
	}
	if err != nil {
		return err
	}
	if r.has, r.next = append(r.has, r.next), ""; len(h.decided) < len(r.has) || !slices.Equal(h.decided[:len(r.has)], r.has) {
		h.broken = fmt.Errorf("%s was told that %v is stored, but that is %v", r.id, r.has, h.decided)
	}
	return nil
}

func (h *history) check() {
	now, _, err := readHead(h.Context(), h.store)
	if errors.Is(err, ErrMissing) || h.broken != nil {
		return
	}
	var has []string
	if err == nil {
		has, err = contentOf(h.Context(), h.store, now)
	}
	if err == nil && (len(has) < len(h.decided) || !slices.Equal(has[:len(h.decided)], h.decided)) {
		err = fmt.Errorf("head had %v, and has %v now", h.decided, has)
	}
	h.decided, h.broken = has, err
}

// contentOf returns the checkpoints of a head. Here a base lists those that it contains.
func contentOf(ctx context.Context, objects Objects, h *head) (has []string, err error) {
	texts := map[string][]byte{"": h.Tail}
	for _, o := range slices.Concat(h.Logs, []object{h.Files["letters"]}) {
		if o.Key != "" {
			if texts[o.Key], err = readAll(ctx, objects, o); err != nil {
				return nil, err
			}
		}
	}
	if h.Base != nil {
		text, err := readAll(ctx, objects, *h.Base)
		if err != nil {
			return nil, err
		}
		has = strings.Fields(string(text))
	}
	var last uint64
	for _, log := range append(slices.Clone(h.Logs), object{}) {
		if err := eachRecord(texts[log.Key], func(number uint64, changes []byte) error {
			if number <= last {
				return fmt.Errorf("checkpoint %d is there twice", number)
			}
			last = number
			if number > uint64(len(has)) {
				has = append(has, string(changes))
			}
			return nil
		}); err != nil {
			return nil, err
		}
	}
	if uint64(len(has)) != h.Number {
		return nil, fmt.Errorf("head names checkpoint %d, and has %v", h.Number, has)
	}
	return has, nil
}
