//go:build !unix

package auth

import (
	"io/fs"
	"os"
)

// keepOwner does nothing: owners are not copied on this system.
func keepOwner(*os.File, fs.FileInfo) {}

// inheritOwner returns the mode of a new file, whose owner is the user of this process.
func inheritOwner(*os.File, int) fs.FileMode { return 0o600 }
