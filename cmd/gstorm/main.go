// Command gstorm runs Storm topologies from one file. See `gstorm help`.
package main

import (
	"os"

	"github.com/gstorm/gstorm/connectors/servers"
	"github.com/gstorm/gstorm/internal/cli/app"
)

func main() {
	os.Exit(app.Main(servers.Definitions()...))
}
