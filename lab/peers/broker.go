//go:build linux

package main

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// broker is a program that can be measured.
type broker struct {
	name    string
	version string
	program string // path of the program
	plain   bool   // has ordinary topics, not Madang's rooms

	// Arguments and configuration file for the start. {port}, {dir} and {file} are replaced by the port, the data
	// directory and the path of the configuration file.
	args   []string
	config string // content of the configuration file, "" = the broker has none
	remark string // further information about the configuration

	// Further arguments and configuration for WebSocket with TLS. {web} and {cert} are replaced by the port and by the
	// file with certificate and key.
	wssArgs   []string
	wssConfig string

	env        []string            // further environment variables
	owner      *syscall.Credential // the user that runs the program; nil = the user of the comparison
	stopSignal syscall.Signal      // 0 = SIGKILL
}

// with returns the broker with further arguments.
func (b *broker) with(args ...string) *broker {
	more := *b
	more.args = slices.Concat(b.args, args)
	return &more
}

// withWSS returns the broker with a listener for WebSocket with TLS.
func (b *broker) withWSS(port int, cert string) *broker {
	fill := strings.NewReplacer("{web}", strconv.Itoa(port), "{cert}", cert).Replace
	more := b.with()
	for _, arg := range b.wssArgs {
		more.args = append(more.args, fill(arg))
	}
	more.config += fill(b.wssConfig)
	return more
}

// Names of brokers that the comparison handles specially.
const (
	ours     = "madang"
	previous = "previous"
	kernel   = "null"
	ejabberd = "ejabberd" // speaks no MQTT, so it takes part only in the rows for chat servers
)

// place contains the port and data directory for one run of a broker.
type place struct {
	port int
	dir  string
	yaml bool // the name of the configuration file ends in .yml
}

// shown is the place that documents contain instead of the real one.
var shown = place{port: 1883, dir: "DIR"}

func (p place) file() string {
	if p.yaml {
		return filepath.Join(p.dir, "broker.yml")
	}
	return filepath.Join(p.dir, "broker.conf")
}

// fill inserts the port and paths into an argument or a configuration.
func (p place) fill(text string) string {
	return strings.NewReplacer("{port}", strconv.Itoa(p.port), "{dir}", p.dir, "{file}", p.file()).Replace(text)
}

func (p place) fillAll(args []string) []string {
	all := make([]string, len(args))
	for i, a := range args {
		all[i] = p.fill(a)
	}
	return all
}
