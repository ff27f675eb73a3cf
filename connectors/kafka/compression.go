package kafka

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/connectors/catalog"
)

// codecs has the values of the option compression, which are those of Kafka's compression.type.
var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

func compressionOption() catalog.Option {
	return catalog.Option{
		Name: "compression", Type: catalog.Text, Default: "snappy", Choices: slices.Sorted(maps.Keys(codecs)),
		Doc: "codec of the batches. Azure Event Hubs refuses `snappy`, so use `none` there",
	}
}
