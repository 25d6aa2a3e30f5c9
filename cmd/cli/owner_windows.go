package cli

import (
	"errors"
	"log/slog"
)

// Files on Windows have no owner that a process could act as, and no administrator who would take them over by accident.

func ownerOf(string) (uid, gid int, err error) { return 0, 0, errors.ErrUnsupported }
func warnRoot(string, *slog.Logger)            {}
func actAsOwner(string) error                  { return nil }
