package diskspace

import "testing"

func TestLevels(t *testing.T) {
	for _, tc := range []struct {
		disk      Disk
		low, full bool
		text      string
	}{
		{Disk{}, false, false, "not known"},
		{Disk{0, 64 << 20}, true, true, "0 B of 67.1 MB"},
		{Disk{5 << 20, 64 << 20}, true, false, "5.2 MB of 67.1 MB"},
		{Disk{10 << 20, 64 << 20}, false, false, "10.5 MB of 67.1 MB"},
		{Disk{1 << 30, 1 << 40}, true, false, "1.1 GB of 1.1 TB"},
		{Disk{3 << 30, 1 << 40}, false, false, "3.2 GB of 1.1 TB"},
		{Disk{100 << 20, 1 << 40}, true, true, "104.9 MB of 1.1 TB"},
	} {
		if tc.disk.Low() != tc.low || tc.disk.Full() != tc.full || tc.disk.String() != tc.text {
			t.Errorf("%v: low %v, full %v, %q", tc.disk, tc.disk.Low(), tc.disk.Full(), tc.disk.String())
		}
	}
}

func TestOf(t *testing.T) {
	d := Of(t.TempDir())
	free, known := Free(t.TempDir())
	if known != (d.Size > 0) || d.Free > d.Size || known && free == 0 {
		t.Errorf("%+v, and %d are free", d, free)
	}
	if d := Of("/nowhere/at/all"); d.Size != 0 {
		t.Errorf("%+v of a folder that is not there", d)
	}
}
