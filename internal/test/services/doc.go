// Package services tests Madang against servers and tools that others wrote. It contains only tests.
//
// They run only with MADANG_TEST_SERVICES=1. `make test-services` installs the programs and sets it. Each test starts
// the servers that it needs, on loopback.
package services
