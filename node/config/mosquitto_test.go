package config

import (
	"strings"
	"testing"
)

// TestMosquittoKeys checks that the keys in the error message for a mosquitto.conf exist.
func TestMosquittoKeys(t *testing.T) {
	for theirs, ours := range mosquittoKeys {
		if Lookup(ours) == nil {
			t.Errorf("%s: there is no key %s", theirs, ours)
		}
	}
}

func TestMosquittoConfBeginsWithAnyOption(t *testing.T) {
	line, msg := readMosquitto([]byte("connection_messages true\r\n\tmax_keepalive 60\r\n"))
	if line != 2 || !strings.Contains(msg, "max_keepalive is limits.keepalive_max") {
		t.Errorf("line %d: %s", line, msg)
	}
	if line, msg := readMosquitto([]byte("node:\n  port 1883\n")); line != 0 {
		t.Errorf("YAML is taken for a mosquitto.conf: %s", msg)
	}
}
