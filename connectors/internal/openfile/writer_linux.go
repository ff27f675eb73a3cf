package openfile

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// Writer reports whether a process has a file open for writing. The kernel then refuses a read lease with EAGAIN; see fcntl(2).
// It tells that only to the file's owner and to root. NFS and SMB also refuse a lease that their server has not delegated.
func Writer(path string) (has, isKnown bool) {
	file, err := os.Open(path)
	if err != nil {
		return false, false
	}
	defer func() { _ = file.Close() }() // it ends the lease
	var system unix.Statfs_t
	if unix.Fstatfs(int(file.Fd()), &system) != nil {
		return false, false
	}
	switch uint32(system.Type) {
	case unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC:
		return false, false
	}
	_, err = unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
	has = errors.Is(err, unix.EAGAIN)
	return has, has || err == nil
}
