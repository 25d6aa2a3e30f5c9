// Package smtptest is an SMTP server (RFC 5321) for tests in simulated time. internal/test/services has a real one.
package smtptest

import (
	"net"
	"net/textproto"
	"strings"
)

// Serve answers one connection at a time until l closes. recipient returns the code for an address. The server accepts a
// mail when received returns.
func Serve(l net.Listener, recipient func(address string) (code string), received func(mail []byte)) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		c := textproto.NewConn(conn)
		for answer := "220"; c.PrintfLine("%s text", answer) == nil; {
			line, err := c.ReadLine()
			if err != nil {
				break
			}
			address, isRecipient := strings.CutPrefix(line, "RCPT TO:<")
			switch answer = "250"; {
			case isRecipient:
				answer = recipient(strings.TrimSuffix(address, ">"))
			case line == "DATA":
				_ = c.PrintfLine("354 go on")
				if mail, err := c.ReadDotBytes(); err == nil {
					received(mail)
				}
			case line == "QUIT":
				answer = "221"
			}
		}
		conn.Close()
	}
}
