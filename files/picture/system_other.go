//go:build !linux

package picture

import "os"

func ownProgram() (string, error) { return os.Executable() }

// limitMemory does nothing: on these systems watchLimits is the only limit.
func limitMemory() error { return nil }
