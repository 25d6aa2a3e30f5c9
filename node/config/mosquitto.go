package config

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// mosquittoKeys maps options of mosquitto.conf(5) to the corresponding keys.
var mosquittoKeys = map[string]string{
	"listener":                     "listeners.mqtt.bind",
	"port":                         "listeners.mqtt.bind",
	"bind_address":                 "listeners.mqtt.bind",
	"certfile":                     "listeners.mqtts.cert_file",
	"keyfile":                      "listeners.mqtts.key_file",
	"password_file":                "auth.users_file",
	"acl_file":                     "auth.acl_file",
	"allow_anonymous":              "auth.guest",
	"persistence_location":         "node.data_dir",
	"pid_file":                     "node.pid_file",
	"max_connections":              "limits.connections",
	"max_inflight_messages":        "limits.window",
	"max_packet_size":              "limits.packet",
	"message_size_limit":           "limits.message",
	"persistent_client_expiration": "limits.session_expiry",
	"max_keepalive":                "limits.keepalive_max",
	"allow_duplicate_messages":     "plain.overlap",
	"log_type":                     "log.level",
}

// mosquittoOnly contains other options that show a file to be a mosquitto.conf.
var mosquittoOnly = []string{
	"autosave_interval", "auth_plugin", "cafile", "capath", "connection", "include_dir", "log_dest", "log_timestamp",
	"max_queued_messages", "per_listener_settings", "persistence", "persistence_file", "plugin", "protocol",
	"require_certificate", "retain_available", "set_tcp_nodelay", "socket_domain", "sys_interval", "user",
}

// readMosquitto returns an error message if the file is a configuration of mosquitto, and the line that shows it.
// Such a line contains an option and its value without a colon, which is not valid in a configuration of Madang.
func readMosquitto(data []byte) (line int, msg string) {
	var pairs []string
	number := 0
	for text := range bytes.Lines(data) {
		number++
		words := strings.Fields(string(text))
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		key := mosquittoKeys[words[0]]
		if line == 0 {
			if len(words) < 2 || strings.HasPrefix(words[1], ":") || strings.Contains(words[0], ":") {
				return 0, ""
			}
			if key == "" && !slices.Contains(mosquittoOnly, words[0]) {
				continue // mosquitto has many more options; a later line decides
			}
			line = number
		}
		if pair := words[0] + " is " + key; key != "" && !slices.Contains(pairs, pair) {
			pairs = append(pairs, pair)
		}
	}
	if line == 0 {
		return 0, ""
	}
	msg = "this is a configuration of mosquitto, and Madang needs YAML: begin with deploy/madang.example.yaml"
	if len(pairs) > 0 {
		msg += fmt.Sprintf(" (%s)", strings.Join(pairs, ", "))
	}
	return line, msg
}
