package config

import "testing"

// TestMosquittoKeys checks that the keys in the error message for a mosquitto.conf exist.
func TestMosquittoKeys(t *testing.T) {
	for theirs, ours := range mosquittoKeys {
		if Lookup(ours) == nil {
			t.Errorf("%s: there is no key %s", theirs, ours)
		}
	}
}
