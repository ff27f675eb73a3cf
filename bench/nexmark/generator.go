package main

import (
	"bufio"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"
)

// Of each 50 events, the first is a person, the next three are auctions and the others bids. Most activity is on the newest
// persons and auctions, and on one hot one in each hundred.
const (
	cycle            = 50
	auctionsPerCycle = 3
	firstID          = 1000
	activePersons    = 1000
	activeAuctions   = 100
	idsAhead         = 10 // an event can refer to a person or auction that comes a little later
	hotEvery         = 100
	channels         = 10_000
)

// epoch is the time of the first event. Each event is a millisecond after the one before it, so ranks by time have no ties.
var epoch = time.Date(2026, 3, 2, 7, 58, 0, 0, time.UTC)

var (
	firstNames  = []string{"Ada", "Bruno", "Chen", "Dana", "Emil", "Farah", "Gus", "Hana", "Ivan", "Jo", "Kofi"}
	lastNames   = []string{"Adler", "Brandt", "Costa", "Diaz", "Evans", "Fujita", "Gupta", "Horvat", "Ito"}
	cities      = []string{"Tucson", "Fresno", "San Diego", "Nampa", "Salem", "Eugene", "Tacoma", "Spokane", "Casper", "Laramie"}
	states      = []string{"AZ", "CA", "ID", "OR", "WA", "WY"}
	hotChannels = []string{"Search", "Social", "Mail", "Store"}
)

// generator makes events as JSON lines. They depend only on its seed.
type generator struct {
	random            *rand.Rand
	letters           string   // strings are cut out of it
	urls              []string // by channel, the hot ones first
	persons, auctions int      // so far
}

func newGenerator(seed uint64) *generator {
	g := &generator{random: rand.New(rand.NewPCG(seed, 0))}
	letters := make([]byte, 1<<20)
	for i := range letters {
		letters[i] = byte('a' + g.random.IntN(26))
	}
	g.letters = string(letters)
	for i := range len(hotChannels) + channels {
		url := fmt.Sprintf("https://www.example.com/%s/%s/%s/item?page=1", g.text(3, 5), g.text(3, 5), g.text(3, 5))
		if i >= len(hotChannels) && g.random.IntN(10) > 0 {
			url += fmt.Sprintf("&channel_id=%d", g.random.Int32())
		}
		g.urls = append(g.urls, url)
	}
	return g
}

func (g *generator) text(least, most int) string {
	start := g.random.IntN(len(g.letters) - most)
	return g.letters[start : start+least+g.random.IntN(most-least+1)]
}

func (g *generator) oneOf(choices []string) string { return choices[g.random.IntN(len(choices))] }

// price returns cents from 100 to 100 million, uniform in their logarithm.
func (g *generator) price() int { return int(100 * math.Pow(10, 6*g.random.Float64())) }

// id returns, with the probability hot, the current hot one of count persons or auctions, and otherwise an active one.
func (g *generator) id(count, active int, hot float64, hotOffset int) int {
	if g.random.Float64() < hot {
		return firstID + (count-1)/hotEvery*hotEvery + hotOffset
	}
	active = min(active, count)
	return firstID + count - active + g.random.IntN(active+idsAhead)
}

func timestamp(event int) string {
	return epoch.Add(time.Duration(event) * time.Millisecond).Format("2006-01-02 15:04:05.000")
}

func (g *generator) person(line []byte, event int) []byte {
	g.persons++
	return fmt.Appendf(line, `{"id":%d,"name":"%s %s","email":"%s@%s.example","card":"%016d","city":"%s","state":"%s","ts":"%s","extra":"%s"}`+"\n",
		firstID+g.persons-1, g.oneOf(firstNames), g.oneOf(lastNames), g.text(3, 7), g.text(3, 5), g.random.Int64N(1e16),
		g.oneOf(cities), g.oneOf(states), timestamp(event), g.text(110, 160))
}

func (g *generator) auction(line []byte, event int) []byte {
	g.auctions++
	const meanDuration = activeAuctions * cycle / auctionsPerCycle
	opening := g.price()
	return fmt.Appendf(line, `{"id":%d,"item":"%s","description":"%s","opening":%d,"reserve":%d,"ts":"%s","expires":"%s","seller":%d,"category":%d,"extra":"%s"}`+"\n",
		firstID+g.auctions-1, g.text(3, 20), g.text(3, 100), opening, opening+g.price(), timestamp(event),
		timestamp(event+1+g.random.IntN(2*meanDuration)), g.id(g.persons, activePersons, 0.75, 0), 10+g.random.IntN(5), g.text(310, 470))
}

func (g *generator) bid(line []byte, event int) []byte {
	i := g.random.IntN(len(hotChannels))
	channel := hotChannels[i]
	if g.random.IntN(2) == 0 {
		i = len(hotChannels) + g.random.IntN(channels)
		channel = fmt.Sprintf("channel-%d", i)
	}
	return fmt.Appendf(line, `{"auction":%d,"bidder":%d,"price":%d,"channel":"%s","url":"%s","ts":"%s","extra":"%s"}`+"\n",
		g.id(g.auctions, activeAuctions, 0.5, 0), g.id(g.persons, activePersons, 0.75, 1), g.price(), channel, g.urls[i], timestamp(event), g.text(14, 30))
}

// generate writes person.json, auction.json and bid.json into a directory.
func generate(directory string, events int, seed uint64) (err error) {
	var writers []*bufio.Writer
	for _, t := range tables {
		file, failed := os.Create(filepath.Join(directory, t.name+".json"))
		if failed != nil {
			return failed
		}
		w := bufio.NewWriterSize(file, 1<<20)
		defer func() { err = errors.Join(err, w.Flush(), file.Sync(), file.Close()) }()
		writers = append(writers, w)
	}
	g := newGenerator(seed)
	for event := range events {
		w, next := writers[2], g.bid
		if event%cycle == 0 {
			w, next = writers[0], g.person
		} else if event%cycle <= auctionsPerCycle {
			w, next = writers[1], g.auction
		}
		if _, err := w.Write(next(w.AvailableBuffer(), event)); err != nil {
			return err
		}
	}
	return nil
}
