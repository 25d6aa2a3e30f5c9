// Package stdlog restores the standard logger when it is imported.
//
// raft-wal links package capnslog, whose init function redirects that logger. A program that embeds Madang would lose
// its own settings. A replace directive cannot remove capnslog, because it does not apply to other modules.
package stdlog

import (
	"fmt"
	"log"

	_ "github.com/coreos/pkg/capnslog" // Its init function must run first.

	"github.com/madang-chat/madang/internal/stdlog/saved"
)

func init() {
	if fmt.Sprintf("%T", log.Writer()) != "capnslog.packageWriter" {
		return // The program has set its own writer since, or this is Windows, where capnslog changes nothing.
	}
	log.SetOutput(saved.Writer)
	if log.Flags() == 0 {
		log.SetFlags(saved.Flags)
	}
	if log.Prefix() == "" {
		log.SetPrefix(saved.Prefix)
	}
}
