//go:build !linux

package picture

import (
	"os"
	"os/exec"
)

func ownProgram() (string, error) { return os.Executable() }

// limitMemory does nothing: on these systems watchLimits is the only limit.
func limitMemory() error { return nil }

// endWithParent does nothing: on these systems the command ends when it writes to its closed pipe.
func endWithParent(*exec.Cmd) {}
