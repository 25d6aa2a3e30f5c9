//go:build !linux

package link

import (
	"net"
	"time"
)

// setUserTimeout does nothing: these systems have no such option per connection.
func setUserTimeout(*net.TCPConn, time.Duration) error { return nil }
