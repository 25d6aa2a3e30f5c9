// Package saved records the settings of the standard logger before package capnslog replaces them.
//
// Go initialises the first package, by import path, whose imports are initialised. capnslog imports log/syslog, which
// has the imports of this package and sorts after it. So this package must import nothing that log/syslog does not.
package saved

import (
	"log"
	_ "net" // This import delays the record until just before log/syslog, so it includes the program's own settings.
)

// These are the settings of the standard logger.
var (
	Writer = log.Writer()
	Flags  = log.Flags()
	Prefix = log.Prefix()
)
