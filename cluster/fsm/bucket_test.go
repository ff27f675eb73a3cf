package fsm

import (
	"bytes"
	"strings"
	"testing"
)

// TestBucketsHaveAFormatOfTheirOwn: an older agent refuses a snapshot with a bucket, and reads snapshots again when the bucket is gone.
func TestBucketsHaveAFormatOfTheirOwn(t *testing.T) {
	s := &State{}
	snapshot := func(commands ...Command) *bytes.Buffer {
		for _, c := range commands {
			if err := s.Apply(s.Revision+1, c); err != nil {
				t.Fatal(err)
			}
		}
		var text bytes.Buffer
		if _, err := s.WriteTo(&text); err != nil {
			t.Fatal(err)
		}
		return &text
	}
	text := snapshot(&Submit{Name: "a", Status: Active}, &Commit{Topology: "a-1", Shape: 1}, &Commit{Topology: "a-1", Number: 7, Nodes: []string{"n"}},
		&SetBucket{Topology: "a-1", Bucket: &Bucket{URL: "s3://b/a", Claim: "c"}})
	if !strings.HasPrefix(text.String(), `{"gstorm_state":6,`) {
		t.Errorf("the snapshot is %s", text)
	}
	read, err := ReadState(text)
	if err != nil {
		t.Fatal(err)
	}
	if read.recoverCommits(); *read.BucketOf("a-1") != (Bucket{URL: "s3://b/a", From: 7}) {
		t.Errorf("a recovered cluster has %+v", read.BucketOf("a-1"))
	}
	if text := snapshot(&SetBucket{Topology: "a-1"}); !strings.HasPrefix(text.String(), `{"gstorm_state":2,`) {
		t.Errorf("without the bucket the snapshot is %s", text)
	}
}
