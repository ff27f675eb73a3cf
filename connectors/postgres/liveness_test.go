package postgres

import (
	"fmt"
	"testing"

	"github.com/gstorm/gstorm/connectors/internal/liveness"
)

func TestASlowStatementIsNotTakenForADeadConnection(t *testing.T) {
	if testing.Short() {
		t.Skip("its statement runs for 20 seconds; the slow suites run it")
	}
	_, s := server(t)
	conn, err := connect(t.Context(), at(s.Address))
	if err != nil {
		t.Fatal(err)
	}
	defer disconnect(conn)
	if err := exec(t.Context(), conn, fmt.Sprintf("SELECT pg_sleep(%f)", liveness.SilenceLimit.Seconds()+5)); err != nil {
		t.Error(err)
	}
}
