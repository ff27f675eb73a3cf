package mysql

import (
	"fmt"
	"testing"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/liveness"
)

func testSlowStatement(t *testing.T, s *server) {
	if testing.Short() {
		t.Skip("its statement runs for 20 seconds; the slow suites run it")
	}
	c, err := connect(t.Context(), catalog.Values{"url": at(s.Address)})
	must(t, err)
	defer c.quit()
	must(t, c.exec(t.Context(), fmt.Sprintf("SELECT sleep(%f)", liveness.SilenceLimit.Seconds()+5)))
}
