// Package servers lists the built-in components that talk to servers and databases, such as Kafka, and those for Parquet. The program gstorm has them all. A Go
// program that runs topologies itself gets those that it names in local.Options.Connectors, because each brings a client library of some
// MB.
package servers

import (
	"slices"

	"github.com/gstorm/gstorm/connectors/amqp"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/kafka"
	"github.com/gstorm/gstorm/connectors/mqtt"
	"github.com/gstorm/gstorm/connectors/mysql"
	"github.com/gstorm/gstorm/connectors/nats"
	"github.com/gstorm/gstorm/connectors/parquet"
	"github.com/gstorm/gstorm/connectors/postgres"
	"github.com/gstorm/gstorm/connectors/redis"
	"github.com/gstorm/gstorm/connectors/s3"
	"github.com/gstorm/gstorm/connectors/sqlite"
	"github.com/gstorm/gstorm/connectors/web"
)

// Definitions returns the components of all packages that talk to servers and databases.
func Definitions() []catalog.Definition {
	return slices.Concat(amqp.Definitions(), kafka.Definitions(), mqtt.Definitions(), mysql.Definitions(), nats.Definitions(), parquet.Definitions(), postgres.Definitions(), redis.Definitions(), s3.Definitions(), sqlite.Definitions(), web.Definitions())
}
