package copies

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

func TestVerifyFindsTheDifferencesOfACopy(t *testing.T) {
	harness.Slow(t, "half a minute")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.start(true)
			s.until(s.difference)
			s.run(s.target, "UPDATE orders SET note = 'Gift' WHERE id = 1; DELETE FROM orders WHERE id = 2; INSERT INTO orders (id) VALUES (-1)")
			reports := make(chan string, 1)
			go func() {
				report, _ := s.copy.verify() // the report says that it differs
				reports <- report
			}()
			for len(reports) == 0 {
				s.order()
				s.pause()
			}
			report := <-reports
			if !strings.Contains(report, ": 1 missing, 1 extra and 1 different") || !strings.HasSuffix(report, " --resnapshot orders\n") {
				t.Fatal(report)
			}
			s.copy.restart("orders")
			s.until(s.difference)
			if report, err := s.copy.verify(); err != nil {
				t.Errorf("after the repair: %v\n%s", err, report)
			}
		})
	}
}
