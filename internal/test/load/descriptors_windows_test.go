//go:build real

package load

import "testing"

// descriptors does nothing: Windows does not limit the open files of a process.
func descriptors(testing.TB, int) {}
