//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// finders find or build the brokers, in the order of the table's columns. An error contains the reason if a broker is
// not available.
var finders = []struct {
	name string
	find func(ctx context.Context, bin string) (*broker, error)
}{
	{ours, buildMadang},
	{kernel, buildNull},
	{"mosquitto", findMosquitto},
	{"nats", findNATS},
	{ejabberd, findEjabberd},
}

// peerNames returns the names of all brokers except Madang.
func peerNames() []string {
	var names []string
	for _, f := range finders[1:] {
		names = append(names, f.name)
	}
	return names
}

// find returns Madang and the available peers among the named ones, and the reasons for the others. It builds
// programs in bin. It builds Madang only if madang is nil, and returns an error if that fails.
func find(ctx context.Context, bin string, madang *broker, peers []string) (found []*broker, missing []error, err error) {
	for _, f := range finders {
		if f.name == ours && madang != nil {
			found = append(found, madang)
			continue
		}
		if f.name != ours && !slices.Contains(peers, f.name) {
			continue
		}
		b, err := f.find(ctx, bin)
		switch {
		case ctx.Err() != nil:
			return nil, nil, context.Cause(ctx)
		case err == nil:
			found = append(found, b)
		case f.name == ours:
			return nil, nil, err
		default:
			missing = append(missing, fmt.Errorf("%s: %w", f.name, err))
		}
	}
	return found, missing, nil
}

func buildMadang(ctx context.Context, bin string) (*broker, error) {
	version := describe(ctx)
	program, err := build(ctx, bin, "cmd/madang", "-X main.version="+version)
	return madangAt(ours, program, version), err
}

// builtMadang returns a build of Madang that exists. Without a file it returns nil.
func builtMadang(ctx context.Context, name, file string) (*broker, error) {
	if file == "" {
		return nil, nil
	}
	program, err := filepath.Abs(file)
	if err != nil {
		return nil, err
	}
	text, err := command(ctx, program, "version").Output()
	words := strings.Fields(string(text))
	if err != nil || len(words) < 2 {
		return nil, errors.Join(fmt.Errorf("-%s %s must be a build of madang, but it prints no version", name, file), err)
	}
	return madangAt(name, program, words[1]), nil
}

func madangAt(name, program, version string) *broker {
	return &broker{
		name: name, version: version, program: program,
		args: []string{
			"serve", "--dev", "--data-dir", "{dir}/data", "--set", "listeners.mqtt.bind=127.0.0.1:{port}",
			"--set", "listeners.web.bind=127.0.0.1:0", "--set", "listeners.ops.bind=127.0.0.1:0",
		},
		wssArgs: []string{
			"--set", "listeners.web.bind=127.0.0.1:{web}", "--set", "listeners.web.cert_file={cert}", "--set", "listeners.web.key_file={cert}",
		},
		remark: "Acknowledged messages are on disk: every PUBACK waits for an fsync.",
	}
}

func buildNull(ctx context.Context, bin string) (*broker, error) {
	program, err := build(ctx, bin, "lab/peers/null", "")
	return &broker{
		name: kernel, version: "of this module", program: program, plain: true, args: []string{"127.0.0.1:{port}"},
		remark: "Not a broker: [the least work](../../lab/DESIGN.md#the-null-broker) that a load needs. " +
			"This shows the cost of the kernel.",
	}, err
}

func findMosquitto(ctx context.Context, _ string) (*broker, error) {
	program, err := lookUp("mosquitto")
	if err != nil {
		return nil, err
	}
	version, err := versionOf(ctx, program, "-h")
	return &broker{
		name: "mosquitto", version: version, program: program, plain: true, args: []string{"-c", "{file}"},
		config: `listener {port} 127.0.0.1
allow_anonymous true
allow_duplicate_messages true
set_tcp_nodelay true
max_queued_messages 0
max_inflight_messages 0
persistence false
log_type error
log_type warning
`,
		// If root starts mosquitto, it would change to a user who cannot read the key.
		wssConfig: "user root\nlistener {web} 127.0.0.1\nprotocol websockets\nsocket_domain ipv4\ncertfile {cert}\nkeyfile {cert}\n",
		remark:    "Acknowledged messages are in memory only.",
	}, err
}

// findNATS lifts the limit of 1,000 consumers for a stream, since each subscription at QoS 1 is a consumer.
func findNATS(ctx context.Context, _ string) (*broker, error) {
	program, err := lookUp("nats-server")
	if err != nil {
		return nil, err
	}
	version, err := versionOf(ctx, program, "--version")
	return &broker{
		name: "nats", version: version, program: program, plain: true, args: []string{"-c", "{file}"},
		config: `server_name: one
host: 127.0.0.1
port: -1
max_connections: 100000
jetstream { store_dir: "{dir}/store", limits { default_max_consumers: -1 } }
mqtt { host: 127.0.0.1, port: {port} }
`,
		remark: "Acknowledged messages are in the page cache; they are synced every two minutes.",
	}, err
}
