//go:build unix

package procgroup

import (
	"os"
	"strconv"
	"strings"
)

// Family returns a process and its descendants, each parent before its children. It misses descendants whose parent has ended,
// and may miss those that start meanwhile. Only Linux shows descendants, and not with every configuration of the kernel.
func Family(pid int) []int {
	family := []int{pid}
	for i := 0; i < len(family); i++ {
		dir := "/proc/" + strconv.Itoa(family[i]) + "/task/"
		threads, _ := os.ReadDir(dir) // it fails when the process has ended
		for _, thread := range threads {
			children, _ := os.ReadFile(dir + thread.Name() + "/children")
			for _, child := range strings.Fields(string(children)) {
				if id, err := strconv.Atoi(child); err == nil {
					family = append(family, id)
				}
			}
		}
	}
	return family
}
