package redelivery

import "testing"

func TestAnOutageMakesNoPoison(t *testing.T) {
	var p Poison
	for outage := range uint64(2) { // the bolt acks between them, and equal values fail in both
		for failures := 1; failures < 100; failures++ {
			if p.Failed(7, failures, 10*outage) {
				t.Fatalf("poison at failure %d of outage %d", failures, outage)
			}
		}
	}
}

func TestPoisonIsKnownAgainWithoutOtherTuples(t *testing.T) {
	var p Poison
	acked := uint64(0)
	for replay := range 2 {
		for failures := 1; failures <= PoisonAttempts; failures++ {
			if got := p.Failed(7, failures, acked); got != (replay > 0 || failures == PoisonAttempts) {
				t.Errorf("replay %d, failure %d: %t", replay, failures, got)
			}
			acked = 1
		}
	}
}
