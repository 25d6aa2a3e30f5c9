// Command madang is an MQTT broker made for chat. It includes tools to manage, test and measure a broker.
//
// Exit codes: 0 success; 1 failure; 2 wrong usage; 78 the configuration or the cluster refuses this node, and a restart
// does not help.
package main

import "github.com/madang-chat/madang/cmd/cli"

// The linker sets these for releases.
var version, commit string

func main() { cli.Program{Version: version, Commit: commit}.Main() }
