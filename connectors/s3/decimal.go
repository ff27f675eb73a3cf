package s3

import (
	"cmp"
	"context"

	"github.com/minio/minio-go/v7"

	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/line"
)

// usualDecoder returns the decoder of the first object whose numbers have commas, or else the spout's own. It searches once in a run, while
// an object is open.
func (b *bucket) usualDecoder(ctx context.Context) (*codec.Decoder, error) {
	if b.usual != nil {
		return b.usual, nil
	}
	sampled := 0
	for o, err := range b.objects(ctx)("") {
		if err == nil {
			b.usual, err = b.decoderOf(ctx, o.Name)
		}
		if err != nil {
			b.object.failed = true // so it is tried again
			return nil, err
		}
		if sampled++; b.usual != nil || sampled == line.MostSampled {
			break
		}
	}
	b.usual = cmp.Or(b.usual, b.decoder)
	return b.usual, nil
}

// decoderOf is codec.Decoder.ForTable for an object. One that can't be had shows no decimal sign.
func (b *bucket) decoderOf(ctx context.Context, name string) (*codec.Decoder, error) {
	object, err := b.client.GetObject(ctx, b.values.Text("bucket"), name, minio.GetObjectOptions{})
	if err != nil {
		return nil, err
	}
	defer func() { _ = object.Close() }() // it was only read
	decoder := b.decoder.ForTable(object)
	_, err = object.Stat() // it repeats an error of Read
	switch code(err) {
	case noSuchKey, accessDenied, archived:
		return nil, nil
	}
	return decoder, err
}

// warnOfDecimalDoubt names the first object of a run whose numbers may be misread.
func (b *bucket) warnOfDecimalDoubt() {
	if text, isText := b.rows.(*codec.Rows); isText && text.DecimalDoubt() != "" && !b.hasDoubted {
		b.hasDoubted = true
		b.task.Logger.Warn(text.DecimalDoubt(), "object", b.last.Object)
	}
}
